#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>

#include "python/native/inbox.hpp"
#include "python/native/library.hpp"
#include "python/native/object.hpp"
#include "python/native/record.hpp"

namespace bowline::python {

/// Whether a subscription to its topic has caused the item. The others are about this node as a publisher or replica.
bool is_for_subscriber(const Record& record);

/// Owns the library's batch, and moves its items into the inbox. No bytecode runs in any of its functions.
class Intake {
public:
    /// `notes` is a dict. By serial, it gets the replies, and a copy of each event that the package keeps track of.
    Intake(const Library& library, Inbox& inbox, Ref notes);
    Intake(const Intake&) = delete;
    Intake& operator=(const Intake&) = delete;
    ~Intake() { library_.batch_destroy(batch_); }

    /// The library may use it only after a move_items() that has succeeded.
    [[nodiscard]] bowline_batch* batch() const { return batch_; }
    /// The library has used the batch.
    void on_filled() { is_filled_ = true; }
    /// If memory runs out, the next call goes on with the rest. Unless it `takes_replies`, they are plain messages.
    void move_items(bool takes_replies) {
        if (is_filled_ || moved_ < content_.count) {
            move_rest(takes_replies);
        }
    }
    [[nodiscard]] bool has_notes() const { return PyDict_Size(notes_.get()) != 0; }
    void forget();

private:
    struct Name {
        Ref text;
        Inbox::QueueId queue = Inbox::kMain;
        std::uint64_t layout = 0;  ///< of the inbox, for which `queue` holds
    };

    void move_rest(bool takes_replies);
    void move_item(const bowline_batch_entry& entry, bool takes_replies);
    void note(const Record& record, std::uint64_t first, const Ref& body);
    Name& name_of(std::uint32_t number);
    Inbox::QueueId queue_of(Name& topic);

    const Library& library_;
    Inbox& inbox_;
    Ref notes_;
    bowline_batch* batch_ = nullptr;
    bool is_filled_ = false;
    bowline_batch_content content_ = {};
    std::size_t moved_ = 0;
    std::unordered_map<std::uint32_t, Name> names_;  ///< of topics and submitters, by their number in the batch
};

}  // namespace bowline::python
