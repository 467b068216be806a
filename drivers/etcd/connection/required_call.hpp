// Idempotent calls for set-up and clean-up. Required ones are repeated until the deadline while the
// cluster has no leader or the channel reconnects, and throw no_server.
#pragma once

#include <string>
#include <string_view>

#include "drivers/etcd/connection/channel.hpp"
#include "drivers/etcd/connection/messages.hpp"

namespace lockmark::etcd {

// The body of the reply, or an empty string if the one attempt fails in any way.
task<std::string> optional_call(channel& to, std::string_view path, std::string request,
                                time_point deadline);

// Returns the body of the reply.
task<std::string> required_call(loop& l, channel& to, std::string_view path, std::string request,
                                time_point deadline);

task<found> required_range(loop& l, channel& to, std::string request, time_point deadline);

// Deletes the keys below `prefix` atomically. Needs no write permission if there are none.
task<void> delete_prefix(loop& l, channel& to, std::string prefix, time_point deadline);

}  // namespace lockmark::etcd
