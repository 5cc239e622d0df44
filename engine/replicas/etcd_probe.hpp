#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "engine/etcd/gateway.hpp"
#include "engine/threads/task.hpp"
#include "protocol/log_sink.hpp"

namespace bowline::engine {

/// The thread that tries each etcd member over a new connection, once a minute. An open connection outlasts its
/// certificates and the rules of a firewall, so a replica would otherwise learn of those only in a failover. It is not
/// the StoreThread, since a member that hangs must not delay a swap.
///
/// Thread: the owner.
class EtcdProbe {
public:
    /// Is called on the thread, with a sentence for each thing that may keep a failover from reaching etcd.
    using Report = std::function<void(std::vector<std::string>)>;

    /// Throws as os::start_thread() does. The files of `config` have absolute paths.
    EtcdProbe(const Config& config, protocol::LogSink log, Report report, const TaskPlace& place);
    ~EtcdProbe();
    EtcdProbe(const EtcdProbe&) = delete;
    EtcdProbe& operator=(const EtcdProbe&) = delete;

private:
    /// Sentences, by what they are about.
    using Risks = std::map<std::string, std::string>;

    Task::Pause step();
    void try_endpoint(const std::string& endpoint, Risks& risks);
    /// `what`: the certificate, in words.
    void judge(const etcd::Validity& validity, const std::string& what, Risks& risks);

    const Config config_;
    const protocol::LogSink log_;
    const Report report_;
    etcd::Http http_;
    etcd::Gateway gateway_;
    std::map<std::string, int> failures_;  ///< in a row, by endpoint
    Risks reported_;
    std::int64_t pause_s_ = 0;  ///< after the present round
    Task task_;
};

}  // namespace bowline::engine
