#include "protocol/security/primitives.hpp"

#include <algorithm>
#include <charconv>

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>

#include "protocol/check.hpp"

namespace bowline::protocol {

namespace {

template <typename T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

const unsigned char* octets(const std::byte* bytes) { return reinterpret_cast<const unsigned char*>(bytes); }
unsigned char* octets(std::byte* bytes) { return reinterpret_cast<unsigned char*>(bytes); }

OSSL_PARAM octet_parameter(const char* name, ByteView bytes) {
    // OpenSSL takes a null pointer for a missing value, not an empty one.
    const void* const data = bytes.empty() ? static_cast<const void*>("") : bytes.data();
    return OSSL_PARAM_construct_octet_string(name, const_cast<void*>(data), bytes.size());
}

}  // namespace

bool has_x25519() {
    return Owned<EVP_KEYEXCH>(EVP_KEYEXCH_fetch(nullptr, "X25519", nullptr), EVP_KEYEXCH_free) != nullptr;
}

PrivateKey::PrivateKey(const Secret& secret)
    : key_(EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, octets(secret.bytes.data()), secret.bytes.size()),
           EVP_PKEY_free) {
    std::size_t size = public_.bytes.size();
    const bool done =
        key_ != nullptr && EVP_PKEY_get_raw_public_key(key_.get(), octets(public_.bytes.data()), &size) == 1;
    BOWLINE_CHECK(done);
}

PrivateKey PrivateKey::generate(const Entropy& entropy) {
    Secret secret;
    entropy(secret.bytes);
    return PrivateKey(secret);
}

std::optional<Secret> PrivateKey::agree(const PublicKey& other) const {
    const Owned<EVP_PKEY> peer(
        EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, octets(other.bytes.data()), other.bytes.size()),
        EVP_PKEY_free);
    const Owned<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new(key_.get(), nullptr), EVP_PKEY_CTX_free);
    Secret shared;
    std::size_t size = shared.bytes.size();
    if (peer == nullptr || context == nullptr || EVP_PKEY_derive_init(context.get()) != 1 ||
        EVP_PKEY_derive_set_peer(context.get(), peer.get()) != 1 ||
        EVP_PKEY_derive(context.get(), octets(shared.bytes.data()), &size) != 1) {
        ERR_clear_error();
        return std::nullopt;
    }
    return shared;
}

KeyBytes sha256(std::initializer_list<ByteView> parts) {
    const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    bool done = context != nullptr && EVP_DigestInit_ex(context.get(), EVP_sha256(), nullptr) == 1;
    for (const ByteView part : parts) {
        done = done && EVP_DigestUpdate(context.get(), part.data(), part.size()) == 1;
    }
    KeyBytes digest{};
    done = done && EVP_DigestFinal_ex(context.get(), octets(digest.data()), nullptr) == 1;
    BOWLINE_CHECK(done);
    return digest;
}

KeyBytes hmac_sha256(ByteView key, ByteView text) {
    KeyBytes mac{};
    const bool done = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), octets(text.data()), text.size(),
                           octets(mac.data()), nullptr) != nullptr;
    BOWLINE_CHECK(done);
    return mac;
}

std::array<Secret, 2> hkdf_sha256(ByteView salt, ByteView input) {
    const Owned<EVP_KDF> hkdf(EVP_KDF_fetch(nullptr, OSSL_KDF_NAME_HKDF, nullptr), EVP_KDF_free);
    const Owned<EVP_KDF_CTX> context(EVP_KDF_CTX_new(hkdf.get()), EVP_KDF_CTX_free);
    std::string digest = "SHA256";
    const std::array parameters = {OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
                                   octet_parameter(OSSL_KDF_PARAM_SALT, salt),
                                   octet_parameter(OSSL_KDF_PARAM_KEY, input), OSSL_PARAM_construct_end()};
    std::array<std::byte, 2 * sizeof(KeyBytes)> output{};
    const bool done = context != nullptr &&
                      EVP_KDF_derive(context.get(), octets(output.data()), output.size(), parameters.data()) == 1;
    BOWLINE_CHECK(done);
    std::array<Secret, 2> halves;
    std::copy_n(output.begin(), sizeof(KeyBytes), halves[0].bytes.begin());
    std::copy_n(output.begin() + sizeof(KeyBytes), sizeof(KeyBytes), halves[1].bytes.begin());
    wipe(output);
    return halves;
}

bool equal_in_constant_time(ByteView a, ByteView b) {
    return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string to_hex(ByteView bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    text.reserve(2 * bytes.size());
    for (const std::byte byte : bytes) {
        text += digits[std::to_integer<std::size_t>(byte) / 16];
        text += digits[std::to_integer<std::size_t>(byte) % 16];
    }
    return text;
}

bool from_hex(std::string_view text, std::span<std::byte> out) {
    if (text.size() != 2 * out.size()) return false;
    for (std::size_t i = 0; i < out.size(); ++i) {
        const char* const pair = text.data() + 2 * i;
        if (std::from_chars(pair, pair + 2, *octets(&out[i]), 16).ptr != pair + 2) return false;
    }
    return true;
}

std::optional<PublicKey> parse_public_key(std::string_view text) {
    PublicKey key;
    return from_hex(text, key.bytes) ? std::optional(key) : std::nullopt;
}

}  // namespace bowline::protocol
