#include "engine/etcd/cluster_id.hpp"

#include <cstddef>
#include <sstream>

namespace bowline::engine::etcd {

bool ClusterId::continues(const ClusterId& earlier) const {
    const std::size_t slash = text.find('/');
    if (text.substr(0, slash) != earlier.text.substr(0, earlier.text.find('/'))) {
        return false;
    }
    if (!has_members() || !earlier.has_members()) {
        return true;
    }
    const std::string present = ',' + text.substr(slash + 1) + ',';
    std::istringstream former(earlier.text.substr(slash + 1));
    std::size_t all = 0;
    std::size_t remaining = 0;
    for (std::string member; std::getline(former, member, ','); ++all) {
        remaining += present.contains(',' + member + ',') ? 1U : 0U;
    }
    return 2 * remaining > all;
}

}  // namespace bowline::engine::etcd
