#include "protocol/security/openssl_gcm.hpp"

#include <array>
#include <cstring>

#include <openssl/evp.h>

#include "protocol/check.hpp"

namespace bowline::protocol {

const OpensslGcm& OpensslGcm::get() {
    static const OpensslGcm shared;
    return shared;
}

OpensslGcm::OpensslGcm(const OpensslGcm& /*other*/) : context_(make_context()) {}

void OpensslGcm::Free::operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }

OpensslGcm::Context OpensslGcm::make_context() {
    Context context(EVP_CIPHER_CTX_new());
    const bool is_made =
        context != nullptr && EVP_CipherInit_ex2(context.get(), EVP_aes_256_gcm(), nullptr, nullptr, 1, nullptr) == 1;
    BOWLINE_CHECK(is_made);
    return context;
}

void OpensslGcm::encrypt(const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                         std::span<const std::byte> text, std::byte* out, std::byte* tag) const {
    const bool is_done = run(true, key, nonce, associated, text, out, tag);
    BOWLINE_CHECK(is_done);
}

bool OpensslGcm::decrypt(const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                         std::span<const std::byte> text, std::byte* out, const std::byte* tag) const {
    std::array<std::byte, kTagBytes> expected{};
    std::memcpy(expected.data(), tag, kTagBytes);
    return run(false, key, nonce, associated, text, out, expected.data());
}

bool OpensslGcm::run(bool encrypts, const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                     std::span<const std::byte> text, std::byte* out, std::byte* tag) const {
    const Context for_this_call = context_ == nullptr ? make_context() : nullptr;
    EVP_CIPHER_CTX* const context = context_ == nullptr ? for_this_call.get() : context_.get();
    const auto raw = [](const std::byte* bytes) { return reinterpret_cast<const unsigned char*>(bytes); };
    int length = 0;
    const auto update = [&](std::span<const std::byte> from, std::byte* to) {
        return from.empty() || EVP_CipherUpdate(context, reinterpret_cast<unsigned char*>(to), &length,
                                                raw(from.data()), static_cast<int>(from.size())) == 1;
    };
    unsigned char no_more_text = 0;
    return EVP_CipherInit_ex2(context, nullptr, raw(key.bytes.data()), raw(nonce), encrypts ? 1 : 0, nullptr) == 1 &&
           update(associated, nullptr) && update(text, out) &&
           (encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag) == 1) &&
           EVP_CipherFinal_ex(context, &no_more_text, &length) == 1 &&
           (!encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1);
}

}  // namespace bowline::protocol
