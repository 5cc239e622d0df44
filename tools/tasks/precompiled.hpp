// The headers that most units read, which compiler.sh precompiles for a unit's first compile. Sources still include
// what they use: those lines enforce the layers, and decide what an edit recompiles.
#include "precompiled_libraries.hpp"

// These come second, because the libraries' header configures fmt.
#include "bowline/bowline.hpp"
#include "dataplane/host/host_port.hpp"
#include "dataplane/worker/worker.hpp"
#include "engine/observe/admin.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "topics/poll/manager.hpp"
