#include "dataplane/dpdk/eal/slow_start.hpp"
#include "tools/cli/program.hpp"
#include "tools/manual/pages.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/version/built_with.hpp"

int main(int argc, char** argv) {
    using namespace bowline::tools;
    if constexpr (kBuiltWithDpdk) {
        bowline::dataplane::dpdk::abandon_slow_starts_when(stop_requested);
    }
    return run_program(
        {add_cat,   add_pub,    add_sub,     add_topics, add_journal, add_request, add_echo, add_ping, add_sink,
         add_flood, add_replay, add_record,  add_bench,  add_node,    add_share,   add_ctl,  add_stat, add_capture,
         add_key,   add_doctor, add_devices, add_sim,    add_keys,    add_version, add_pages},
        argc, argv);
}
