// In place of http.cpp, in a build without libcurl: every request fails, and says why.
#include <string>

#include "engine/etcd/http.hpp"

namespace bowline::engine::etcd {

struct Http::Transfer {};

Result<void> Http::check_built() {
    return Error{Error::Kind::configuration,
                 "this Bowline was built without etcd (-Detcd=disabled): list the peers in the configuration, or use a "
                 "build with etcd"};
}

// NOLINTBEGIN(readability-convert-member-functions-to-static): http.cpp needs the object
Http::Http(const Config& /*config*/) {}
Http::~Http() = default;
Result<Http::Response> Http::post(const Request& /*request*/) { return check_built().error(); }
std::vector<Result<Http::Response>> Http::post_all(
    const std::vector<Request>& requests, const std::function<protocol::Duration(const std::string&)>& /*on_answer*/) {
    std::vector<Result<Response>> responses(requests.size(), check_built().error());
    return responses;
}
void Http::hang_up() {}
Result<void> Http::open_stream(const Request& /*request*/) { return check_built(); }
void Http::close_stream() {}
Result<std::string> Http::read_lines(protocol::Duration /*patience*/) { return check_built().error(); }
void Http::pause(protocol::Duration /*duration*/) {}
void Http::interrupt() { interrupted_ = true; }
void Http::resume(protocol::Duration /*timeout*/) { interrupted_ = false; }
// NOLINTEND(readability-convert-member-functions-to-static)

}  // namespace bowline::engine::etcd
