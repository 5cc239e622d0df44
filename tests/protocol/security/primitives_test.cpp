// Published answers for each primitive, called as the product calls it.

#include "protocol/security/primitives.hpp"

#include <set>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/random.hpp"
#include "protocol/security/noise.hpp"
#include "protocol/security/replay_window.hpp"

namespace bowline::protocol {
namespace {

using Octets = std::vector<std::byte>;

Octets hex(std::string_view text) {
    Octets bytes(text.size() / 2);
    EXPECT_TRUE(from_hex(text, bytes));
    return bytes;
}

Secret secret(std::string_view text) {
    Secret made;
    EXPECT_TRUE(from_hex(text, made.bytes));
    return made;
}

TEST(Primitives, X25519AgreesWithRfc7748) {
    const PrivateKey alice(secret("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a"));
    EXPECT_EQ(to_hex(alice.public_key().bytes), "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a");
    const PublicKey bob = parse_public_key("de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f").value();
    EXPECT_EQ(to_hex(alice.agree(bob).value().bytes),
              "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742");
    EXPECT_FALSE(alice.agree(PublicKey{})) << "a point of low order";
}

TEST(Primitives, Sha256AgreesWithFips180) {
    EXPECT_EQ(to_hex(sha256({view_of("a"), {}, view_of("bc")})),
              "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(Primitives, HmacAgreesWithRfc4231) {
    EXPECT_EQ(to_hex(hmac_sha256(view_of("Jefe"), view_of("what do ya want for nothing?"))),
              "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

TEST(Primitives, HkdfAgreesWithRfc5869) {
    const std::array<Secret, 2> output = hkdf_sha256({}, Octets(22, std::byte{0x0B}));
    EXPECT_EQ(to_hex(output[0].bytes), "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d");
    EXPECT_EQ(to_hex(output[1].bytes).substr(0, 20), "9d201395faa4b61a96c8");
}

// Test cases 16 and 13 of McGrew and Viega, The Galois/Counter Mode of Operation.
template <typename Cipher>
void expect_published_answers(const Cipher& cipher) {
    typename Cipher::Key key;
    cipher.expand(secret("feffe9928665731c6d6a8f9467308308feffe9928665731c6d6a8f9467308308").bytes, key);
    const Octets nonce = hex("cafebabefacedbaddecaf888");
    const Octets associated = hex("feedfacedeadbeeffeedfacedeadbeefabaddad2");
    const Octets plain =
        hex("d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a72"
            "1c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39");
    Octets text(plain.size());
    Octets tag(AesGcm::kTagBytes);
    cipher.encrypt(key, nonce.data(), associated, plain, text.data(), tag.data());
    EXPECT_EQ(to_hex(text),
              "522dc1f099567d07f47f37a32a84427d643a8cdcbfe5c0c97598a2bd2555d1aa"
              "8cb08e48590dbb3da7b08b1056828838c5f61e6393ba7a0abcc9f662");
    EXPECT_EQ(to_hex(tag), "76fc6ece0f4e1768cddf8853bb2d551b");
    Octets refused(text.size());
    EXPECT_FALSE(cipher.decrypt(key, nonce.data(), {}, text, refused.data(), tag.data()));
    for (std::byte& byte : tag) {
        byte ^= std::byte{1};
        EXPECT_FALSE(cipher.decrypt(key, nonce.data(), associated, text, refused.data(), tag.data()));
        byte ^= std::byte{1};
    }
    EXPECT_TRUE(cipher.decrypt(key, nonce.data(), associated, text, text.data(), tag.data()));
    EXPECT_EQ(text, plain);

    cipher.expand({}, key);
    cipher.encrypt(key, Octets(AesGcm::kNonceBytes).data(), {}, {}, nullptr, tag.data());
    EXPECT_EQ(to_hex(tag), "530f8afbc74536b9a963b4f1c4cb738b");
}

TEST(Primitives, AesGcmAgreesWithItsSpecification) {
    expect_published_answers(AesGcm::get());
    expect_published_answers(OpensslGcm::get());
    expect_published_answers(OpensslGcm(OpensslGcm::get()));
}

// The vector for Noise_KK_25519_AESGCM_SHA256 of Cacophony (github.com/haskell-cryptography/cacophony,
// vectors/cacophony.txt), which is in the public domain.
TEST(Noise, AgreesWithThePublishedVector) {
    const PrivateKey ours(secret("e61ef9919cde45dd5f82166404bd08e38bceb5dfdfded0a34c8df7ed542214d1"));
    const PrivateKey theirs(secret("4a3acbfdb163dec651dfa3194dece676d437029c62a408b4c5ea9114246e4893"));
    NoiseKk initiator(NoiseKk::Role::initiator, hex("4a6f686e2047616c74"), ours, theirs.public_key());
    NoiseKk responder(NoiseKk::Role::responder, hex("4a6f686e2047616c74"), theirs, ours.public_key());

    const auto pass = [](NoiseKk& from, NoiseKk& to, std::string_view ephemeral, const Octets& payload) {
        Octets message(payload.size() + NoiseKk::kOverheadBytes);
        Octets read(payload.size());
        EXPECT_TRUE(from.write(PrivateKey(secret(ephemeral)), payload, message));
        for (std::byte& byte : message) {
            byte ^= std::byte{0x80};
            EXPECT_FALSE(NoiseKk(to).read(message, read));
            byte ^= std::byte{0x80};
        }
        EXPECT_TRUE(to.read(message, read));
        EXPECT_EQ(read, payload);
        return to_hex(message);
    };
    EXPECT_EQ(pass(initiator, responder, "893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a",
                   hex("4c756477696720766f6e204d69736573")),
              "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c7944"
              "8564738a841228e693caeec4c497a8bd562231c3e51a1f03c4fd45dfe3a67870");
    EXPECT_EQ(pass(responder, initiator, "bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b",
                   hex("4d757272617920526f746862617264")),
              "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f144808843"
              "b94504c4d83506f5dd2568b68490eba8ed6f9cf2cca194a273c56d7ae3c558");
    EXPECT_EQ(to_hex(initiator.handshake_hash()), "c03693acd830588fac76dd414c9e100e8c601d27511de855100239f7705fa3f2");

    const auto first_transport_message = [](const NoiseKk& from, const Octets& payload) {
        SessionKeys keys;
        from.split(keys.sending, keys.receiving);
        AesGcm::Key key;
        AesGcm::get().expand(keys.sending, key);
        Octets message(payload.size() + AesGcm::kTagBytes);
        AesGcm::get().encrypt(key, Octets(AesGcm::kNonceBytes).data(), {}, payload, message.data(),
                              &message[payload.size()]);
        return to_hex(message);
    };
    EXPECT_EQ(first_transport_message(initiator, hex("462e20412e20486179656b")),
              "6a5c10a201d4e3a08f79f64949e55731f774913a4d949bda3fcebf");
    EXPECT_EQ(first_transport_message(responder, hex("4361726c204d656e676572")),
              "4e8a1bf06926fdd74e2f516e2b0c11cc1dc3387fadeb75389d4342");
}

// Guards R11.
TEST(ReplayWindow, AgreesWithASetWithinItsReach) {
    Random random(1);
    ReplayWindow window;
    std::set<std::uint64_t> seen;
    std::uint64_t highest = 0;
    for (int i = 0; i < 100'000; ++i) {
        const std::uint64_t ahead = highest + random.below(i % 5000 == 4999 ? 9000 : 30);
        const std::uint64_t counter = ahead - std::min(ahead, random.below(2200));
        const bool is_new = !seen.contains(counter) && counter + ReplayWindow::kReach >= highest;
        ASSERT_EQ(window.is_new(counter), is_new) << counter << " after " << highest;
        if (is_new) {
            window.accept(counter);
            seen.insert(counter);
            highest = std::max(highest, counter);
        }
    }
}

}  // namespace
}  // namespace bowline::protocol
