#include "engine/replicas/record_origin.hpp"

#include "protocol/mutant.hpp"

namespace bowline::engine {

bool RecordOrigin::on_answer(const etcd::ClusterId& cluster, const etcd::ClusterId& named, std::uint64_t revision) {
    // A record without a name is a copy if it was there when this process came from another cluster.
    const bool was_there = !cluster.continues(read_in_) || revision == copy_revision_;
    const bool is_copy =
        named.text.empty() ? was_there && found_in_ && !cluster.continues(*found_in_) : !cluster.continues(named);
    const bool counts = revision != 0 && (!is_copy || protocol::mutated("r35_foreign_record_counts"));
    read_in_ = cluster;
    copy_revision_ = counts ? 0 : revision;
    if (counts) {
        found_in_ = cluster;
    }
    return counts;
}

std::uint64_t RecordOrigin::revision_to_swap(const etcd::ClusterId& cluster, std::uint64_t revision) const {
    // A backup has the same revisions. So a swap fails if its revision was read in another cluster.
    constexpr std::uint64_t kRevisionOfNoKey = INT64_MAX;
    if (!cluster.continues(read_in_) && !protocol::mutated("r35_foreign_revision_swaps")) {
        return kRevisionOfNoKey;
    }
    return revision == 0 ? copy_revision_ : revision;
}

}  // namespace bowline::engine
