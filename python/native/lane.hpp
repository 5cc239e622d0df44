#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "python/native/inbox.hpp"
#include "python/native/intake.hpp"
#include "python/native/library.hpp"
#include "python/native/object.hpp"

namespace bowline::python {

/// What the package reads and writes as attributes. bowline/_native.pyi describes them.
struct LaneFlags {
    unsigned long owner;
    bool holds_back;
    bool holds_topics;
    bool is_listing;
    bool is_asked_to_close;
    bool is_driven;
    bool takes_replies;
    bool has_lent_memory;
    bool has_stopped;
};

/// The part of bowline._lane.Lane that runs for every send and poll: it polls the engine or a peer group.
///
/// For what is rare, such as an error, it calls the methods of that class. A signal handler may run in those, and then
/// raise, poll or stop. So they are called only between steps, when every item is in the library or in the inbox.
class Lane {
public:
    static Lane& of(PyObject* object);

    /// `package` is a bowline._lane.Links.
    Lane(LaneFlags& flags, PyObject* package);

    [[nodiscard]] const Library& library() const { return library_; }
    [[nodiscard]] const std::shared_ptr<Inbox>& inbox() const { return inbox_; }

    /// The c_void_p of the engine or group, or empty after its end. The engine lives as long as that object.
    [[nodiscard]] const Ref& handle() const { return handle_; }
    void set_handle(PyObject* handle);
    /// Raises unless this thread may send to that peer or topic now. Keep the result during the send.
    [[nodiscard]] Ref enter_outlet(PyObject* outlet) const;
    /// Raises the exception of a status that is not BOWLINE_OK.
    void check(bowline_status status) const;
    /// Calls bowline._symbols.as_key().
    [[nodiscard]] std::uint64_t convert_key(PyObject* key) const { return as_number(call(as_key_, key).get()); }

    /// The program asks for more.
    void come_back();
    /// The same for a list, and collects if nothing is unread. Returns whether the main queue has items.
    bool fill_list(std::size_t limit);
    /// This also confirms what was collected before. Returns the number of items.
    std::size_t collect(std::size_t limit, bool with_topics);
    void confirm();
    /// Gives the unread end of the newest batch back, if the library takes it. Returns the number of items.
    std::size_t put_back();
    bool wait(std::int64_t timeout_ns);
    /// Unless it `hands_out`, what is unread is dropped.
    void stop(bool hands_out, std::int64_t linger_ns);
    /// Finishes a collection that an exception has cut short.
    void settle();
    void forget();

private:
    template <typename... Objects>
    Ref call_lane(const char* name, Objects*... arguments) const {
        return call(attribute(call(weak_lane_).get(), name), arguments...);
    }
    [[nodiscard]] bool may_turn() const;
    /// Raises unless this thread may poll now. Keep the result during the call.
    [[nodiscard]] Ref enter() const;
    [[nodiscard]] bowline_engine* engine() const { return static_cast<bowline_engine*>(*address_); }
    [[nodiscard]] bowline_group* group() const { return static_cast<bowline_group*>(*address_); }

    LaneFlags& flags_;
    Library library_;
    std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
    Intake intake_;
    bool is_group_;
    std::size_t empty_polls_ = 0;  ///< in a row
    Ref weak_lane_;
    Ref claims_;
    Ref groups_;
    Ref check_;
    Ref as_key_;
    Ref address_of_;
    Ref handle_;
    void* const* address_ = nullptr;  ///< the value in `handle_`, which the library and the package write
};

/// An instance of bowline._native.Lane.
struct LaneObject {
    PyObject base;
    LaneFlags flags;
    Lane* lane;
};

inline Lane& Lane::of(PyObject* object) { return *reinterpret_cast<LaneObject*>(object)->lane; }

}  // namespace bowline::python
