#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <tuple>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../rights.hpp"
#include "../../tools/scratch_folder.hpp"
#include "station.hpp"

namespace bowline::dataplane::host {
namespace {

class Group : public testing::Test {
protected:
    static bool talk(Member& a, Member& b) {
        if (!turn_until({&a, &b},
                        [&] { return a.links.contains(b.station.number) && b.links.contains(a.station.number); })) {
            return false;
        }
        a.station.send(b.station.number);
        return turn_until({&a, &b},
                          [&] { return b.station.received[a.station.number] == a.station.sent[b.station.number]; });
    }
    /// Calls member 0 by hand, and returns what comes back.
    [[nodiscard]] ReceivedGreeting call(const Greeting& greeting, int bells) const {
        const os::Descriptor socket = GroupFolder(folder).connect(name_of(0));
        EXPECT_TRUE(send_greeting(socket, greeting, {bells}));
        return await_greeting(socket);
    }
    static ReceivedGreeting await_greeting(const os::Descriptor& socket) {
        ReceivedGreeting answer;
        EXPECT_TRUE(turn_until(
            {}, [&] { return (answer = receive_greeting(socket)).outcome != ReceivedGreeting::Outcome::not_yet; }));
        return answer;
    }

    /// Calls a member 0 that offers logs, and returns its `accept` and its `log`.
    [[nodiscard]] std::array<ReceivedGreeting, 2> call_for_log() const {
        Mesh::Options options = Member::options_of(0);
        options.own.offer_log();
        const SharedBells bells = *SharedBells::make();
        const std::unique_ptr<Mesh> mesh = *Mesh::open(GroupFolder(folder), options);
        mesh->assign(1, {name_of(1), &bells, 1});
        mesh->start();
        Greeting greeting = Member::options_of(1).own;
        greeting.offer_log();
        const os::Descriptor socket = GroupFolder(folder).connect(name_of(0));
        EXPECT_TRUE(send_greeting(socket, greeting, {bells.memory.get()}));
        return {await_greeting(socket), await_greeting(socket)};
    }

    tools::ScratchFolder scratch;
    std::string folder = scratch.path() + "/" + std::string(120, 'x');  // longer than a socket's address
};

TEST_F(Group, CallsThatCrossMakeOneLink) {
    for (PeerIndex round = 0; round < 100; ++round) {
        std::optional<Member> b;
        std::thread other([&] { b.emplace(folder, 1, std::initializer_list<PeerIndex>{0}); });
        Member a(folder, 0, {1});
        other.join();
        ASSERT_TRUE(talk(a, *b));
        EXPECT_EQ(a.links_made + b->links_made, 2U);
        EXPECT_EQ(a.news + b->news, "");
    }
    EXPECT_TRUE(std::filesystem::is_empty(folder));
}

TEST_F(Group, AnAddressHasOneHolder) {
    const Member a(folder, 0, {});
    const Result<std::unique_ptr<Mesh>> twin = Mesh::open(GroupFolder(folder), Member::options_of(0));
    ASSERT_FALSE(twin);
    EXPECT_TRUE(
        twin.error().message.starts_with("process " + std::to_string(getpid()) + " already has the address 10.0.0.1 "));
    EXPECT_EQ(GroupFolder(folder).members().size(), 1U);
}

TEST_F(Group, AFileInASocketsPlaceIsLeftAlone) {
    std::filesystem::create_directory(folder);
    std::ofstream(folder + "/" + name_of(0)) << "mine";
    EXPECT_FALSE(Mesh::open(GroupFolder(folder), Member::options_of(0)));
    { const Member other(folder, 1, {0}); }
    EXPECT_EQ(std::filesystem::file_size(folder + "/" + name_of(0)), 4U);
}

TEST_F(Group, AStrangerIsRefusedOnBothSidesUntilItIsAPeer) {
    Member a(folder, 0, {});
    Member b(folder, 1, {0});
    EXPECT_TRUE(
        turn_until({&a, &b}, [&] { return a.says("10.0.0.2@7727 calls") && b.says("10.0.0.1@7727 does not have"); }));
    a.mesh->assign(1, {name_of(1), &a.bells, 1});
    EXPECT_TRUE(talk(a, b));
    a.mesh->assign(1, {});
    EXPECT_TRUE(turn_until({&a, &b}, [&] { return a.links.empty() && b.links.empty(); }));
}

TEST_F(Group, ARemovedFolderComesBack) {
    Member a(folder, 0, {1});
    std::filesystem::rename(folder, folder + ".old");
    EXPECT_TRUE(turn_until({&a}, [&] { return GroupFolder(folder).members().size() == 1; }));
}

TEST_F(Group, ChecksumsAreUsedIfOneWantsAndBothKnowThem) {
    using enum Greeting::Checksums;
    for (const auto& [ours, theirs, are_used] :
         {std::tuple(wanted, known, true), {known, wanted, true}, {known, known, false}, {wanted, unknown, false}}) {
        Member a(folder, 0, {1}, ours);
        Member b(folder, 1, {0}, theirs);
        for (int i = 0; i < 20; ++i) {
            ASSERT_TRUE(talk(a, b) && talk(b, a));
        }
        EXPECT_EQ(a.links.at(1)->link.checked_bytes_max != 0, are_used);
        EXPECT_TRUE(turn_until({&a}, [&, warns = theirs == unknown] { return a.says("without checksums") == warns; }));
    }
}

TEST_F(Group, AChecksumCatchesOneFlippedBit) {
    Member a(folder, 0, {1}, Greeting::Checksums::wanted);
    Member b(folder, 1, {0}, Greeting::Checksums::known);
    ASSERT_TRUE(turn_until({&a, &b}, [&] { return a.links_made == 1 && b.links_made == 1; }));
    a.station.send(1);
    for (RingMemory& ring : a.links.at(1)->pair.as<PairMemory>().towards) {
        ring.data[20] ^= std::byte{4};
    }
    EXPECT_TRUE(
        turn_until({&a, &b}, [&] { return b.says("has written rubbish") && a.links_made == 2 && b.links_made == 2; }));
    EXPECT_EQ(b.station.wrong[0], 0U);
    EXPECT_TRUE(talk(a, b));
}

TEST_F(Group, WipedMemoryIsReplaced) {
    Member a(folder, 0, {1});
    Member b(folder, 1, {0});
    ASSERT_TRUE(talk(a, b));
    // Atomic, because only a socket orders this before the goodbye of b's mesh, and ThreadSanitizer does not see that.
    for (auto& word : b.links.at(0)->pair.as<std::array<std::atomic<std::uint64_t>, sizeof(PairMemory) / 8>>()) {
        word.store(0, std::memory_order_relaxed);
    }
    a.station.turns(LinkPoller::kTurnsPerReview);
    EXPECT_TRUE(turn_until({&a, &b}, [&] { return a.links_made == 2 && b.links_made == 2; }));
    EXPECT_TRUE(a.says("10.0.0.2@7727 has written rubbish"));
    EXPECT_TRUE(talk(b, a));
}

TEST_F(Group, BadCallersHinderNobody) {
    Member a(folder, 0, {1});
    const Greeting good = Member::options_of(1).own;
    for (const int step : {-1, 1}) {
        Greeting other = good;
        other.version = static_cast<std::uint16_t>(Greeting::kVersion + step);
        EXPECT_EQ(call(other, a.bells.memory.get()).greeting.kind, Greeting::Kind::other_version);
    }
    Greeting overlong = good;
    overlong.address_count = 3;
    EXPECT_EQ(call(overlong, a.bells.memory.get()).outcome, ReceivedGreeting::Outcome::hung_up);
    const os::Descriptor shrinkable(memfd_create("test", 0));
    ASSERT_EQ(ftruncate(shrinkable.get(), sizeof(BellWord)), 0);
    EXPECT_EQ(call(good, shrinkable.get()).outcome, ReceivedGreeting::Outcome::hung_up);
    std::vector<os::Descriptor> silent(200);
    std::ranges::generate(silent, [&] { return GroupFolder(folder).connect(name_of(0)); });

    Member b(folder, 1, {0});
    EXPECT_TRUE(talk(a, b));
    EXPECT_EQ(call(good, a.bells.memory.get()).greeting.kind, Greeting::Kind::linked_already);
    EXPECT_TRUE(a.says("has version 0 of the shared memory") && a.says("not a greeting") && a.says("not sealed memory"))
        << a.news;
}

TEST_F(Group, MemoryCannotBeCutFromUnderItsReader) {
    const Member a(folder, 0, {1});
    const ReceivedGreeting answer = call(Member::options_of(1).own, a.bells.memory.get());
    ASSERT_EQ(answer.memories.size(), 2U);
    for (const os::Descriptor& memory : answer.memories) {
        EXPECT_EQ(ftruncate(memory.get(), 0), -1);
    }
}

TEST_F(Group, ALogsDescriptorIsOnlyForReading) {
    const ReceivedGreeting offer = std::move(call_for_log()[1]);
    ASSERT_EQ(offer.greeting.kind, Greeting::Kind::log);
    const os::Descriptor& log = offer.memories.front();
    EXPECT_FALSE(Mapping::map(log, kLogBytes, Mapping::Access::write));
    const Result<Mapping> mapping = Mapping::map(log, kLogBytes, Mapping::Access::read);
    ASSERT_TRUE(mapping);
    EXPECT_EQ(mprotect(&mapping->as<std::byte>(), kLogBytes, PROT_READ | PROT_WRITE), -1);
    EXPECT_EQ(madvise(&mapping->as<std::byte>(), kLogBytes, MADV_REMOVE), -1);
    EXPECT_EQ(write(log.get(), "x", 1), -1);
    EXPECT_EQ(ftruncate(log.get(), 0), -1);
}

TEST_F(Group, AnotherUserCannotOpenALogAnewForWriting) {
    if (!tests::may_be_another_user()) {
        GTEST_SKIP() << tests::kNeedsOtherUsers;
    }
    const std::array<ReceivedGreeting, 2> answers = call_for_log();
    // A forked child loses every os::Descriptor, but not these.
    const int log = dup(answers[1].memories.at(0).get());
    const int rings = dup(answers[0].memories.at(1).get());
    const std::string log_path = "/proc/self/fd/" + std::to_string(log);
    const std::string rings_path = "/proc/self/fd/" + std::to_string(rings);
    const pid_t child = fork();
    if (child == 0) {
        // The rings show that it is the log's own mode that keeps the user out.
        const bool can_try = setuid(65534) == 0 && open(rings_path.c_str(), O_RDWR) >= 0;
        _exit(!can_try ? 2 : fchmod(log, 0666) == 0 || open(log_path.c_str(), O_RDWR) >= 0 ? 1 : 0);
    }
    int status = -1;
    waitpid(child, &status, 0);
    EXPECT_EQ(status, 0);
    close(log);
    close(rings);
}

}  // namespace
}  // namespace bowline::dataplane::host
