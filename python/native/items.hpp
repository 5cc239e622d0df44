#pragma once

#include "python/native/object.hpp"
#include "python/native/record.hpp"

namespace bowline::python {

/// Makes the objects that the program gets. Their classes are the named tuples of bowline/_items.py, but none of their
/// bytecode runs here. The caller keeps the garbage collector from running.
class ItemMaker {
public:
    /// `classes` is that module.
    explicit ItemMaker(PyObject* classes);

    /// Unless it `finds_requests`, a request is a plain message.
    [[nodiscard]] Ref make(const Record& record, const Ref& peer, bool finds_requests) const;

private:
    struct Classes {
        Ref message, timed_message, fragment, topic_message, request, timed_request, event, topic_event;
    };
    struct Names {
        Ref topic, epoch, key, send_time_ns, arrival_time_ns, is_initial_value, retires_key, submitter,
            submission_number, is_first, remaining, submission_time_ns;
    };

    [[nodiscard]] Ref make_unicast(const Record& record, const Ref& peer, bool finds_requests) const;
    [[nodiscard]] Ref make_published(const Record& record, const Ref& peer) const;
    [[nodiscard]] Ref make_event(const Record& record, const Ref& peer) const;
    [[nodiscard]] Ref instance(const Ref& type, const Ref& elements) const;

    Classes classes_;
    Names names_;
    Ref kinds_;  ///< the members of EventKind by their values
    Ref downs_;  ///< the same for Down
    newfunc new_tuple_;
};

}  // namespace bowline::python
