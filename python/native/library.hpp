#pragma once

#include "bowline/batch.h"
#include "bowline/bowline.h"
#include "bowline/topic.h"

namespace bowline::python {

// clang-format off
#define BOWLINE_PYTHON_FUNCTIONS(F) \
    F(batch_create) F(batch_destroy) F(batch_enable_entries) F(batch_handler) F(batch_take) F(batch_topic) \
    F(engine_collect) F(engine_collect_unicast) F(engine_confirm) F(engine_put_back) F(engine_wait) F(engine_stop) \
    F(group_collect) F(group_confirm) F(group_put_back) F(group_wait) \
    F(peer_send) F(peer_transmit) F(peer_warm) F(peer_answer) \
    F(publisher_send) F(publisher_send_keyed) F(publisher_retire_key) F(publisher_transmit) \
    F(sender_send_within) F(sender_send_keyed_within) F(sender_retire_key) F(symbol_key) F(topic_matches)
// clang-format on

/// The functions of libbowline that the module calls. The package chooses the library at run time, so the module is
/// not linked with it.
struct Library {
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a field
#define BOWLINE_PYTHON_FIELD(name) decltype(&bowline_##name) name = nullptr;
    BOWLINE_PYTHON_FUNCTIONS(BOWLINE_PYTHON_FIELD)
#undef BOWLINE_PYTHON_FIELD
};

/// `handle` is from dlopen(). Raises ImportError if the library lacks a function.
Library find_functions(void* handle);

}  // namespace bowline::python
