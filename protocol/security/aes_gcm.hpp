#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/security/openssl_gcm.hpp"
#include "protocol/security/session.hpp"
#include "protocol/wire/bytes.hpp"

struct gcm_key_data;      // NOLINT(readability-identifier-naming): libipsec-mb's name
struct gcm_context_data;  // NOLINT(readability-identifier-naming): likewise

namespace bowline::protocol {

#ifdef BOWLINE_OPENSSL_GCM
using AesGcm = OpensslGcm;
#else
/// AES-256-GCM from libipsec-mb, in the variant that suits this processor. No heap, lock or system call; any thread.
class AesGcm {
public:
    static constexpr std::size_t kNonceBytes = 12;
    static constexpr std::size_t kTagBytes = 16;

    /// Round keys and GHASH tables, with room for later versions of the library.
    struct alignas(64) Key {
        std::array<std::byte, 1344> bytes;
    };

    /// False if the processor lacks AES-NI or PCLMULQDQ.
    [[nodiscard]] static bool is_supported();
    /// Requires is_supported().
    [[nodiscard]] static const AesGcm& get();

    void expand(const KeyBytes& secret, Key& key) const {
        expand_(secret.data(), reinterpret_cast<gcm_key_data*>(&key));
    }

    /// Encrypts `text` to `out`, which may be the same place, and writes the tag over it and `associated`.
    void encrypt(const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                 std::span<const std::byte> text, std::byte* out, std::byte* tag) const {
        run(encrypt_, key, nonce, associated, text, out, tag);
    }
    /// The reverse. If it returns false, `out` must not be used.
    [[nodiscard]] bool decrypt(const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                               std::span<const std::byte> text, std::byte* out, const std::byte* tag) const {
        // The library reports bad arguments only by writing no tag, so start with one that cannot match.
        std::array<std::uint64_t, 2> computed = {~wire::load_le64(tag), 0};
        run(decrypt_, key, nonce, associated, text, out, reinterpret_cast<std::byte*>(computed.data()));
        std::uint64_t difference = (computed[0] ^ wire::load_le64(tag)) | (computed[1] ^ wire::load_le64(tag + 8));
        asm("" : "+r"(difference));  // constant time: the compiler must not branch on each half
        return difference == 0;
    }

private:
    using Expand = void (*)(const void*, gcm_key_data*);
    using Crypt = void (*)(const gcm_key_data*, gcm_context_data*, std::uint8_t*, const std::uint8_t*, std::uint64_t,
                           const std::uint8_t*, const std::uint8_t*, std::uint64_t, std::uint8_t*, std::uint64_t);
    using Context = std::array<std::uint64_t, 16>;

    AesGcm();

    static void run(Crypt crypt, const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                    std::span<const std::byte> text, std::byte* out, std::byte* tag) {
        alignas(16) Context context;
        crypt(reinterpret_cast<const gcm_key_data*>(&key), reinterpret_cast<gcm_context_data*>(&context),
              reinterpret_cast<std::uint8_t*>(out), reinterpret_cast<const std::uint8_t*>(text.data()), text.size(),
              reinterpret_cast<const std::uint8_t*>(nonce), reinterpret_cast<const std::uint8_t*>(associated.data()),
              associated.size(), reinterpret_cast<std::uint8_t*>(tag), kTagBytes);
    }

    Expand expand_ = nullptr;
    Crypt encrypt_ = nullptr;
    Crypt decrypt_ = nullptr;
};
#endif

}  // namespace bowline::protocol
