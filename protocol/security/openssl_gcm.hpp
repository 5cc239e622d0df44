#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "protocol/security/session.hpp"

struct evp_cipher_ctx_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

namespace bowline::protocol {

/// AES-256-GCM from OpenSSL. It is AesGcm, which describes the functions, where libipsec-mb is missing.
///
/// OpenSSL keeps expanded keys only on its heap, and a worker must not allocate when a session begins. So each call
/// expands its key again.
class OpensslGcm {
public:
    static constexpr std::size_t kNonceBytes = 12;
    static constexpr std::size_t kTagBytes = 16;

    struct Key {
        KeyBytes bytes;
    };

    [[nodiscard]] static bool is_supported() { return true; }
    /// Any thread may use this one, and each of its calls allocates.
    [[nodiscard]] static const OpensslGcm& get();
    /// A copy is for one thread, and allocates only here. It holds the key of its latest call.
    OpensslGcm(const OpensslGcm& other);
    OpensslGcm& operator=(const OpensslGcm&) = delete;
    ~OpensslGcm() = default;

    // NOLINTNEXTLINE(readability-convert-member-functions-to-static): it is called like AesGcm's
    void expand(const KeyBytes& secret, Key& key) const { key.bytes = secret; }
    void encrypt(const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                 std::span<const std::byte> text, std::byte* out, std::byte* tag) const;
    [[nodiscard]] bool decrypt(const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                               std::span<const std::byte> text, std::byte* out, const std::byte* tag) const;

private:
    struct Free {
        void operator()(evp_cipher_ctx_st* context) const;
    };
    using Context = std::unique_ptr<evp_cipher_ctx_st, Free>;

    OpensslGcm() = default;
    static Context make_context();
    [[nodiscard]] bool run(bool encrypts, const Key& key, const std::byte* nonce, std::span<const std::byte> associated,
                           std::span<const std::byte> text, std::byte* out, std::byte* tag) const;

    Context context_;
};

}  // namespace bowline::protocol
