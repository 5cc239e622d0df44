// Part of TopicEnd: its rules, and what the engine's mesh does for them.
#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/multicast/context.hpp"
#include "dataplane/topics/moved_log.hpp"
#include "protocol/topics/records.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

void TopicEnd::begin_with_permissions() {
    manager_.context().guard.hooks = {.log = options_.log,
                                      .restrict_log = [this](const topics::Topic& topic) { restrict_log(topic); }};
    if (const PermissionOracle::Rules& rules = world_.oracle.permissions().rules(options_.node); !rules.empty()) {
        manager_.set_permissions(protocol::topics::Permissions(rules));
        manager_.apply_permissions({});
    }
}

void TopicEnd::permit(Time local, const TopicDeed& deed) {
    show_what_is_exposed();
    world_.oracle.permissions().on_rules(options_.node, deed.rules);
    manager_.set_permissions(protocol::topics::Permissions(deed.rules));
    manager_.apply_permissions(local);
    wake_neighbours();
}

TopicEnd::Answer TopicEnd::lend(NodeId reader, protocol::topics::TopicId topic, std::uint64_t epoch) {
    const topics::Topic* const own = manager_.publishing().table.at(topic);
    const auto peer = world_.oracle.peer_of_node(options_.node, reader);
    if (own == nullptr || own->epoch != epoch || !manager_.publishing().offers.may_subscribe(peer, *own)) {
        return {};
    }
    LentLog& lent = lent_.try_emplace(topic, own->writer.view()).first->second;
    lent.borrowers.insert(reader);
    show_what_is_exposed();
    return {.shared = topics::SharedLog{
                dataplane::topics::LogView::of(lent.mirror->bytes(), epoch).value(), &memory_->activity_ring,
                std::make_shared<std::pair<std::shared_ptr<Memory>, decltype(lent.mirror)>>(memory_, lent.mirror)}};
}

void TopicEnd::restrict_log(const topics::Topic& topic) {
    const auto may_read = [&](NodeId reader) {
        return manager_.publishing().offers.may_subscribe(world_.oracle.peer_of_node(options_.node, reader), topic);
    };
    if (const auto lent = lent_.find(topic.id);
        lent != lent_.end() && !std::ranges::all_of(lent->second.borrowers, may_read)) {
        dataplane::topics::mark_as_moved(lent->second.mirror->bytes().data(), topic.writer);
        lent_.erase(lent);
    }
}

void TopicEnd::show_what_is_exposed() {
    if (!world_.has_permissions) {
        return;
    }
    for (auto& [id, lent] : lent_) {
        const topics::Topic* const topic = manager_.publishing().table.at(id);
        if (topic != nullptr && topic->settings.role != topics::Role::plain) {
            lent.update(topic->writer.view());
        }
    }
    for (const auto& [name, own] : topics_) {
        const protocol::topics::TopicId id = own.topic->id;
        if (const auto lent = lent_.find(id); lent != lent_.end() && lent->second.update(own.topic->writer.view())) {
            for (const NodeId reader : lent->second.borrowers) {
                world_.oracle.on_exposed(own.id, lent->second.next_number - 1, reader);
            }
        }
        const dataplane::multicast::MulticastChannel* const channel =
            shared_state_.multicast_context != nullptr ? shared_state_.multicast_context->channel(id) : nullptr;
        for (auto& next = cast_.try_emplace(id, 1).first->second; channel != nullptr && next < channel->next();
             ++next) {
            std::vector<std::byte> content(options_.packet_bytes);
            std::span<const std::byte> frames(content.data(), channel->copy(next, content.data()));
            while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
                const bool is_part = frame->kind == protocol::topics::FrameKind::part;
                const std::uint64_t count = is_part ? 1 : protocol::topics::measure_run(frame->bytes).count;
                world_.oracle.on_exposed(own.id, protocol::topics::DataPosition::decode(*frame).number + count - 1,
                                         kNoNode);
            }
        }
    }
}

}  // namespace bowline::sim
