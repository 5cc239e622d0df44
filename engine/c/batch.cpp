#include "bowline/batch.h"

#include <utility>
#include <vector>

#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"

using bowline::c_abi::check_may_poll;
using bowline::c_abi::fail_null;

struct bowline_batch {  // NOLINT(readability-identifier-naming): named by the C API
    /// Forgets what has been taken, and keeps the memory.
    static bowline_batch& ready(void* context) {
        bowline_batch& batch = *static_cast<bowline_batch*>(context);
        if (std::exchange(batch.is_taken, false)) {
            batch.items.clear();
            batch.payloads.clear();
        }
        return batch;
    }
    static void on_message(void* context, const bowline_message* message) {
        bowline_batch& batch = ready(context);
        const auto* const bytes = static_cast<const std::byte*>(message->data);
        batch.payloads.insert(batch.payloads.end(), bytes, bytes + message->length);
        batch.items.push_back({message->peer, message->number, 0, static_cast<uint32_t>(message->length), -1, 0, 0});
    }
    static void on_event(void* context, const bowline_event* event) {
        ready(context).items.push_back({event->peer, event->first, event->last, 0, static_cast<int32_t>(event->kind),
                                        event->certainty, event->down});
    }

    bowline_handler handler = {sizeof(bowline_handler), this, on_message, on_event};
    std::vector<bowline_batch_item> items;
    std::vector<std::byte> payloads;
    bool is_taken = false;
};

bowline_status bowline_batch_create(bowline_batch** batch) {
    if (batch == nullptr) {
        return fail_null("batch");
    }
    return bowline::c_abi::guarded([&] {
        *batch = new bowline_batch;
        return BOWLINE_OK;
    });
}

void bowline_batch_destroy(bowline_batch* batch) { delete batch; }

const bowline_handler* bowline_batch_handler(bowline_batch* batch) {
    return batch != nullptr ? &batch->handler : nullptr;
}

bowline_status bowline_batch_take(bowline_batch* batch, bowline_batch_content* content) {
    if (batch == nullptr || content == nullptr) {
        return fail_null(batch == nullptr ? "batch" : "content");
    }
    bowline_batch::ready(batch);
    const bowline_status status = bowline::c_abi::fill(
        *content, {0, batch->items.data(), batch->items.size(), batch->payloads.data(), batch->payloads.size()});
    batch->is_taken = status == BOWLINE_OK;
    return status;
}

bowline_status bowline_engine_collect(bowline_engine* engine, bowline_batch* batch, size_t limit, size_t* count) {
    if (count != nullptr) {
        *count = 0;
    }
    if (engine == nullptr || batch == nullptr) {
        return fail_null(engine == nullptr ? "engine" : "batch");
    }
    return bowline::c_abi::guarded([&] {
        if (const bowline_status status = check_may_poll(*engine); status != BOWLINE_OK) {
            return status;
        }
        bowline::detail::EngineState& state = *bowline::detail::Access::pointer(engine->engine);
        bowline::c_abi::Adapter adapter(engine->owner, &batch->handler);
        const std::span<const bowline::detail::Item> items = bowline::detail::collect(state, limit)->items();
        const std::size_t items_before = bowline_batch::ready(batch).items.size();
        const std::size_t bytes_before = batch->payloads.size();
        for (const bowline::detail::Item& item : items) {
            bowline::detail::hand_over(item, adapter);
        }
        if (batch->items.size() != items_before + items.size()) {  // no memory for the copy
            batch->items.resize(items_before);
            batch->payloads.resize(bytes_before);
            bowline::detail::put_back_collected(state);
            return bowline::c_abi::fail(BOWLINE_NO_MEMORY);
        }
        if (count != nullptr) {
            *count = items.size();
        }
        return BOWLINE_OK;
    });
}

bowline_status bowline_engine_confirm(bowline_engine* engine) {
    if (engine == nullptr) {
        return fail_null("engine");
    }
    return bowline::c_abi::guarded([&] {
        const bowline_status status = check_may_poll(*engine);
        if (status == BOWLINE_OK) {
            bowline::detail::confirm(*bowline::detail::Access::pointer(engine->engine));
        }
        return status;
    });
}

bowline_status bowline_peer_send_batch(bowline_peer* peer, const void* data, const size_t* lengths, size_t count,
                                       size_t* accepted, uint64_t* last_number) {
    if (accepted == nullptr || last_number == nullptr || (lengths == nullptr && count > 0)) {
        return fail_null(accepted == nullptr ? "accepted" : last_number == nullptr ? "last_number" : "lengths");
    }
    const auto* at = static_cast<const std::byte*>(data);
    *last_number = 0;
    for (*accepted = 0; *accepted < count; ++*accepted) {
        uint64_t number = 0;
        if (const bowline_status status = bowline_peer_send(peer, at, lengths[*accepted], &number);
            status != BOWLINE_OK) {
            return status;
        }
        *last_number = number;
        at += lengths[*accepted];
    }
    return BOWLINE_OK;
}
