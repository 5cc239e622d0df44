// The subcommands that send and receive messages, linked with the shared library as a user's program is. The link fails
// if one of them calls a function that the library does not export.
#include "tools/cli/command.hpp"
#include "tools/cli/program.hpp"

int main(int argc, char** argv) {
    using namespace bowline::tools;
    return run_program({add_cat, add_pub, add_sub, add_topics, add_request, add_echo, add_ping, add_sink, add_flood,
                        add_record, add_replay},
                       argc, argv);
}
