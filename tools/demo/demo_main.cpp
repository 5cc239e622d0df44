// `bowline` with only what `./run demo` uses, so that a first result does not wait for the rest to compile.
#include "tools/cli/program.hpp"

int main(int argc, char** argv) {
    using namespace bowline::tools;
    return run_program({add_cat, add_pub, add_sub, add_echo, add_ping, add_sink, add_flood, add_share}, argc, argv);
}
