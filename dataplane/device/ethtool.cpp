#include "dataplane/device/ethtool.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <vector>

#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "os/descriptor.hpp"

namespace bowline::dataplane::ethtool {
namespace {

bool ask_driver(const std::string& interface, void* command) {
    const os::Descriptor probe(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ifreq request{};
    interface.copy(request.ifr_name, IFNAMSIZ - 1);
    request.ifr_data = static_cast<char*>(command);
    return probe && ioctl(probe.get(), SIOCETHTOOL, &request) == 0;
}

}  // namespace

Queues queues(const std::string& interface) {
    ethtool_channels channels{};
    channels.cmd = ETHTOOL_GCHANNELS;
    if (!ask_driver(interface, &channels)) {
        ethtool_rxnfc rings{};  // sfc answers only this
        rings.cmd = ETHTOOL_GRXRINGS;
        channels.combined_count = ask_driver(interface, &rings) ? static_cast<std::uint32_t>(rings.data) : 0;
    }
    return {.rx = std::max(channels.combined_count + channels.rx_count, 1U),
            .tx = std::max(channels.combined_count + channels.tx_count, 1U)};
}

std::uint32_t rx_ring(const std::string& interface) {
    ethtool_ringparam rings{};
    rings.cmd = ETHTOOL_GRINGPARAM;
    return ask_driver(interface, &rings) ? rings.rx_pending : 0;
}

std::string driver(const std::string& interface) {
    ethtool_drvinfo info{};
    info.cmd = ETHTOOL_GDRVINFO;
    return ask_driver(interface, &info) ? info.driver : "";
}

bool has_lost_link(const std::string& interface) {
    ethtool_value link{.cmd = ETHTOOL_GLINK, .data = 0};
    return ask_driver(interface, &link) && link.data == 0;
}

// The three commands end in arrays of unknown length, so they are laid out as words.
bool is_on(const std::string& interface, std::string_view feature) {
    constexpr std::size_t kNameWords = ETH_GSTRING_LEN / 4;
    constexpr std::size_t kBlockWords = 4;  // available, requested, active, never_changed
    std::array<std::uint32_t, 5> sets = {ETHTOOL_GSSET_INFO, 0, 1U << ETH_SS_FEATURES, 0, 0};
    const std::uint32_t count = ask_driver(interface, sets.data()) ? sets[4] : 0;
    const std::uint32_t blocks = (count + 31) / 32;
    std::vector<std::uint32_t> names = {ETHTOOL_GSTRINGS, ETH_SS_FEATURES, count};
    std::vector<std::uint32_t> states = {ETHTOOL_GFEATURES, blocks};
    names.resize(3 + count * kNameWords);
    states.resize(2 + blocks * kBlockWords);
    if (count == 0 || !ask_driver(interface, names.data()) || !ask_driver(interface, states.data())) {
        return false;
    }
    for (std::size_t bit = 0; bit < count; ++bit) {
        const char* const name = reinterpret_cast<const char*>(&names[3 + bit * kNameWords]);
        if (feature == std::string_view(name, strnlen(name, ETH_GSTRING_LEN))) {
            return (states[2 + bit / 32 * kBlockWords + 2] >> bit % 32 & 1U) != 0;
        }
    }
    return false;
}

}  // namespace bowline::dataplane::ethtool
