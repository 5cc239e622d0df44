#include "python/native/sending.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "python/native/lane.hpp"

namespace bowline::python {
namespace {

/// A send to a peer never waits. Up to this size it is over sooner than another thread could begin to run.
constexpr std::size_t kBytesUnderGilMax = std::size_t{16} << 10U;

/// A message's bytes, which no other thread can change or free.
struct Payload {
    explicit Payload(PyObject* data)
        : owner(PyBytes_Check(data) != 0 ? Ref::share(data)
                                         : Ref::own(PyBytes_FromObject(Ref::own(PyMemoryView_FromObject(data)).get()))),
          content(content_of(owner.get())) {}

    Ref owner;
    std::string_view content;
};

std::optional<std::uint64_t> key_of(const Lane& lane, PyObject* key) {
    if (key == Py_None) {
        return std::nullopt;
    }
    try {
        if (PyLong_CheckExact(key)) {
            return as_number(key);
        }
        if (PyUnicode_CheckExact(key) || PyBytes_CheckExact(key)) {
            const std::string_view symbol = PyBytes_CheckExact(key) ? content_of(key) : text_of(key);
            return lane.library().symbol_key(symbol.data(), symbol.size());
        }
    } catch (const Raised&) {
        PyErr_Clear();  // the package has the words for it
    }
    return lane.convert_key(key);
}

bowline_status send_plain(const Library& library, void* outlet, bool is_topic, std::string_view content,
                          std::uint64_t& sent) {
    return is_topic
               ? library.publisher_send(static_cast<bowline_publisher*>(outlet), content.data(), content.size(), &sent)
               : library.peer_send(static_cast<bowline_peer*>(outlet), content.data(), content.size(), &sent);
}

/// A send to a topic may do the work of a poll, and wait for subscribers that other threads serve.
std::uint64_t send_one(const Lane& lane, PyObject* outlet, bool is_topic, PyObject* data) {
    const Payload payload(data);
    void* const to = as_pointer<void>(outlet);
    const Ref entered = lane.enter_outlet(outlet);
    std::uint64_t sent = 0;
    const auto send = [&] { return send_plain(lane.library(), to, is_topic, payload.content, sent); };
    lane.check(is_topic || payload.content.size() > kBytesUnderGilMax ? without_gil(send) : send());
    return sent;
}

Ref send_to_peer(Lane& lane, Arguments given) { return number(send_one(lane, given[0], false, given[1])); }

Ref send_to_topic(Lane& lane, Arguments given) {
    const std::optional<std::uint64_t> key = key_of(lane, given[2]);
    if (!key) {
        return number(send_one(lane, given[0], true, given[1]));
    }
    const Payload payload(given[1]);
    auto* const to = as_pointer<bowline_publisher>(given[0]);
    const auto send = as_bool(given[3]) ? lane.library().publisher_retire_key : lane.library().publisher_send_keyed;
    const Ref entered = lane.enter_outlet(given[0]);
    std::uint64_t sent = 0;
    lane.check(without_gil([&] { return send(to, *key, payload.content.data(), payload.content.size(), &sent); }));
    return number(sent);
}

Ref send_drawn(Lane& lane, Arguments given) {
    PyObject* const drawn = given[2];
    const Ref data = Ref::own(PySequence_GetItem(drawn, 0));
    const std::uint64_t sent = send_one(lane, given[0], as_bool(given[1]), data.get());
    checked(PyList_SetSlice(drawn, 0, 1, nullptr));
    return number(sent);
}

Ref send_many(Lane& lane, Arguments given) {
    const Ref messages = Ref::own(taking_gil([&] { return PySequence_Tuple(given[2]); }));
    const Py_ssize_t count = PyTuple_Size(messages.get());
    std::vector<Payload> payloads;
    payloads.reserve(static_cast<std::size_t>(count));
    for (Py_ssize_t index = 0; index < count; ++index) {
        payloads.emplace_back(PyTuple_GetItem(messages.get(), index));
    }
    void* const to = as_pointer<void>(given[0]);
    const bool is_topic = as_bool(given[1]);
    const Ref entered = lane.enter_outlet(given[0]);
    std::uint64_t accepted = 0;
    std::uint64_t last = 0;
    lane.check(without_gil([&] {
        for (const Payload& payload : payloads) {
            std::uint64_t sent = 0;
            const bowline_status status = send_plain(lane.library(), to, is_topic, payload.content, sent);
            if (status != BOWLINE_OK) {
                return accepted == 0 ? status : BOWLINE_OK;
            }
            last = sent;
            ++accepted;
        }
        return BOWLINE_OK;
    }));
    return tuple(number(last + 1 - accepted), number(last + 1));
}

Ref transmit(Lane& lane, Arguments given) {
    void* const to = as_pointer<void>(given[0]);
    const bool is_topic = as_bool(given[1]);
    const Ref entered = lane.enter_outlet(given[0]);
    lane.check(without_gil([&] {
        return is_topic ? lane.library().publisher_transmit(static_cast<bowline_publisher*>(to))
                        : lane.library().peer_transmit(static_cast<bowline_peer*>(to));
    }));
    return none();
}

Ref warm(Lane& lane, Arguments given) {
    const Payload payload(given[1]);
    auto* const to = as_pointer<bowline_peer>(given[0]);
    const Ref entered = lane.enter_outlet(given[0]);
    lane.check(lane.library().peer_warm(to, payload.content.data(), payload.content.size()));
    return none();
}

Ref answer(Lane& lane, Arguments given) {
    const Payload payload(given[2]);
    auto* const to = as_pointer<bowline_peer>(given[0]);
    const std::uint64_t id = as_number(given[1]);
    const Ref entered = lane.enter_outlet(given[0]);
    lane.check(without_gil(
        [&] { return lane.library().peer_answer(to, id, payload.content.data(), payload.content.size()); }));
    return none();
}

Ref send_to_sender(Lane& lane, Arguments given) {
    auto* const to = as_pointer<bowline_sender>(given[0]);
    const Payload payload(given[1]);
    const std::optional<std::uint64_t> key = key_of(lane, given[2]);
    const Library& library = lane.library();
    const auto send_keyed = as_bool(given[3]) ? library.sender_retire_key : library.sender_send_keyed_within;
    const std::int64_t timeout_ns = as_signed_number(given[4]);
    const std::string_view content = payload.content;
    std::uint64_t sent = 0;
    lane.check(without_gil([&] {
        return key ? send_keyed(to, *key, content.data(), content.size(), timeout_ns, &sent)
                   : library.sender_send_within(to, content.data(), content.size(), timeout_ns, &sent);
    }));
    return number(sent);
}

}  // namespace

std::vector<PyMethodDef> sending_methods() {
    return {method<Lane, 2, send_to_peer>("send_to_peer"),
            method<Lane, 4, send_to_topic>("send_to_topic"),
            method<Lane, 5, send_to_sender>("send_to_sender"),
            method<Lane, 3, send_drawn>("send_drawn"),
            method<Lane, 3, send_many>("send_many"),
            method<Lane, 2, transmit>("transmit"),
            method<Lane, 2, warm>("warm"),
            method<Lane, 3, answer>("answer")};
}

}  // namespace bowline::python
