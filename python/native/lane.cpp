#include "python/native/lane.hpp"

namespace bowline::python {
namespace {

/// A poll does not wait, so it keeps the GIL: that is quicker, above all while another thread computes. But a program
/// that goes on polling in vain may be waiting for another thread, which then runs at once.
constexpr std::size_t kEmptyPollsUnderGilMax = 2;

}  // namespace

Lane::Lane(LaneFlags& flags, PyObject* package)
    : flags_(flags),
      library_(find_functions(as_pointer<void>(attribute(package, "library").get()))),
      intake_(library_, *inbox_, attribute(package, "notes")),
      is_group_(as_bool(attribute(package, "is_group").get())),
      weak_lane_(attribute(package, "lane")),
      claims_(attribute(package, "claims")),
      groups_(attribute(package, "groups")),
      check_(attribute(package, "check")),
      as_key_(attribute(package, "as_key")),
      address_of_(attribute(package, "address_of")) {}

void Lane::set_handle(PyObject* handle) {
    address_ = handle != Py_None ? as_pointer<void*>(call(address_of_, handle).get()) : nullptr;
    handle_ = Ref::share(handle != Py_None ? handle : nullptr);
}

bool Lane::may_turn() const { return flags_.owner == PyThread_get_thread_ident() && PySet_Size(claims_.get()) == 0; }

Ref Lane::enter() const {
    if (!may_turn()) {
        call_lane("enter");
    }
    while (!handle_) {
        call_lane("enter");  // raises Closed
    }
    return handle_;
}

Ref Lane::enter_outlet(PyObject* outlet) const {
    PyObject* const group = PyDict_Size(groups_.get()) != 0 ? PyDict_GetItem(groups_.get(), outlet) : nullptr;
    if (!(group != nullptr ? of(attribute(group, "native").get()).may_turn() : may_turn())) {
        call_lane("enter_peer", outlet);
    }
    while (!handle_) {
        call_lane("enter");  // raises Closed
    }
    return handle_;
}

void Lane::check(bowline_status status) const {
    if (status != BOWLINE_OK) {
        call(check_, signed_number(status).get());
    }
}

void Lane::come_back() {
    if (flags_.is_asked_to_close) {
        call_lane("close");
    }
    if (flags_.owner != PyThread_get_thread_ident()) {
        call_lane("check_may_turn");
    }
    flags_.holds_back = flags_.holds_topics = false;
    inbox_->finish_lists();
    settle();
}

bool Lane::fill_list(std::size_t limit) {
    come_back();
    flags_.is_listing = true;
    if (inbox_->unread(Inbox::kMain).empty()) {
        const bool has_room = !inbox_->is_split() || as_bool(call_lane("make_room").get());
        if (collect(has_room ? limit : 0, true) != 0 && inbox_->newest().has_only_notices && handle_) {
            confirm();  // so that sends can do a poll's work if no poll follows
        }
        if (flags_.is_driven) {
            call_lane("wake_tasks");
        }
    }
    return !inbox_->unread(Inbox::kMain).empty();
}

std::size_t Lane::collect(std::size_t limit, bool with_topics) {
    const Ref entered = enter();
    intake_.move_items(flags_.takes_replies);
    std::size_t count = 0;
    const auto poll = [&, engine = engine(), group = group(), batch = intake_.batch()] {
        return is_group_     ? library_.group_collect(group, batch, limit, &count)
               : with_topics ? library_.engine_collect(engine, batch, limit, &count)
                             : library_.engine_collect_unicast(engine, batch, limit, &count);
    };
    check(empty_polls_ >= kEmptyPollsUnderGilMax || flags_.has_lent_memory ? without_gil(poll) : poll());
    empty_polls_ = count == 0 ? empty_polls_ + 1 : 0;
    if (count != 0) {
        intake_.on_filled();
        settle();
    }
    return count;
}

void Lane::confirm() {
    const Ref entered = enter();
    check(without_gil([&, engine = engine(), group = group()] {
        return is_group_ ? library_.group_confirm(group) : library_.engine_confirm(engine);
    }));
}

std::size_t Lane::put_back() {
    settle();
    const std::uint64_t first = inbox_->unread_end();
    if (first == 0 || !handle_) {
        return 0;
    }
    const std::size_t kept = first - inbox_->newest().first;
    const std::size_t returned =
        is_group_ ? library_.group_put_back(group(), kept) : library_.engine_put_back(engine(), kept);
    return returned != 0 ? inbox_->drop_from(first) : 0;
}

bool Lane::wait(std::int64_t timeout_ns) {
    const Ref entered = enter();
    int is_ready = 0;
    check(without_gil([&, engine = engine(), group = group()] {
        return is_group_ ? library_.group_wait(group, timeout_ns, &is_ready)
                         : library_.engine_wait(engine, timeout_ns, &is_ready);
    }));
    return is_ready != 0;
}

void Lane::stop(bool hands_out, std::int64_t linger_ns) {
    if (const Ref entered = handle_; entered && !flags_.has_stopped) {
        intake_.move_items(flags_.takes_replies);
        if (!hands_out) {
            inbox_->drop_from(0);
        }
        inbox_->join_all();
        const bowline_handler* const handler = hands_out ? library_.batch_handler(intake_.batch()) : nullptr;
        const bowline_status status =
            without_gil([&, engine = engine()] { return library_.engine_stop(engine, handler, linger_ns); });
        flags_.has_stopped = status == BOWLINE_OK;
        intake_.on_filled();
        check(status);
    }
    settle();
}

void Lane::settle() {
    intake_.move_items(flags_.takes_replies);
    if (intake_.has_notes()) {
        call_lane("read_notes");
    }
}

void Lane::forget() {
    intake_.forget();
    inbox_->forget();
}

}  // namespace bowline::python
