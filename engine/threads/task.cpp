#include "engine/threads/task.hpp"

#include <chrono>

#include <pthread.h>
#include <sys/prctl.h>

#include "engine/simulation/simulated_machine.hpp"
#include "os/cpus.hpp"
#include "os/memory_limit.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

void Task::start(Step step) {
    step_ = std::move(step);
    if (is_simulated()) {
        place_.machine->add(*this);
    } else {
        thread_ = os::start_thread([this] { run(); });
    }
    is_running_ = true;
}

void Task::end() {
    if (std::exchange(is_running_, false)) {
        is_ending_ = true;
        alarm_.ring();
        is_simulated() ? place_.machine->remove(*this) : thread_.join();
    }
}

void Task::run() {
    if (!place_.cpus.empty()) {
        os::confine_this_thread(place_.cpus);
    }
    if (kind_.name != nullptr) {
        ::pthread_setname_np(::pthread_self(), kind_.name);
    }
    if (kind_.uses_disk) {
        ::prctl(PR_SET_TIMERSLACK, 1000UL);  // this thread's own
    }
    os::outlast_memory_shortage([this] {
        while (!is_ending_) {
            if (const Pause pause = step_(); !is_ending_) {
                pause.is_nap ? std::this_thread::sleep_for(std::chrono::nanoseconds(pause.most.ns()))
                             : alarm_.wait(pause.most);
            }
        }
    });
}

}  // namespace bowline::engine
