#include "protocol/security/aes_gcm.hpp"

#include <intel-ipsec-mb.h>

#include "protocol/check.hpp"

namespace bowline::protocol {

bool AesGcm::is_supported() { return __builtin_cpu_supports("aes") && __builtin_cpu_supports("pclmul"); }

const AesGcm& AesGcm::get() {
    static const AesGcm chosen;
    return chosen;
}

AesGcm::AesGcm() {
    static_assert(sizeof(gcm_key_data) <= sizeof(Key) && sizeof(gcm_context_data) <= sizeof(Context));
    // The manager only picks the functions; they do not need it afterwards.
    IMB_MGR* const manager = alloc_mb_mgr(0);
    BOWLINE_CHECK(manager != nullptr && is_supported());
    init_mb_mgr_auto(manager, nullptr);
    BOWLINE_CHECK(imb_get_errno(manager) == 0);
    expand_ = manager->gcm256_pre;
    encrypt_ = manager->gcm256_enc;
    decrypt_ = manager->gcm256_dec;
    free_mb_mgr(manager);
}

}  // namespace bowline::protocol
