// How a local ZooKeeper takes the user's settings. The server ignores unknown keys and most invalid
// values without a message, so only the keys listed here are accepted.
#include <fmt/format.h>

#include <array>

#include "deploy/local/server_settings.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/zookeeper/local/zookeeper.hpp"
#include "harness/base/durability.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::local {
namespace {

constexpr std::string_view positive_keys =
    "tickTime initLimit syncLimit cnxTimeout minSessionTimeout maxSessionTimeout "
    "globalOutstandingLimit preAllocSize snapCount snapSizeLimitInKb maxBatchSize";
constexpr std::string_view number_keys =
    "maxClientCnxns flushDelay maxWriteQueuePollTime commitLogCount "
    "commitProcessor.numWorkerThreads";
constexpr std::string_view yes_no_keys = "forceSync leaderServes skipACL";
constexpr std::string_view ensemble_keys =
    "initLimit syncLimit cnxTimeout leaderServes commitProcessor.numWorkerThreads";

std::string zookeeper_problem(std::string_view topology, const std::string& name,
                              const std::string& value) {
  if (matches_any(ensemble_keys, name) && !matches_any("zookeeper-[0-9]*", kind_of(topology))) {
    return "a single server would ignore it; use local:zookeeper-3";
  }
  if (matches_any(yes_no_keys, name)) return matches_any("yes no", value) ? "" : "use yes or no";
  const bool is_positive = matches_any(positive_keys, name);
  if (!is_positive && !matches_any(number_keys, name)) {
    const std::string all = fmt::format("{} {} {}", positive_keys, number_keys, yes_no_keys);
    return "lockmark does not know it, and the server ignores unknown keys; choose from " +
           joined(split(all, ' '));
  }
  const std::uint32_t least = is_positive ? 1 : 0;
  constexpr std::uint32_t most = 2'147'483'647;
  const auto number = whole_number<std::uint32_t>(value);
  // Java reads a leading zero as octal.
  if (number && *number >= least && *number <= most && std::to_string(*number) == value) return "";
  return fmt::format("use a whole number from {} to {}", least, most);
}

// The last line for a key wins.
void add_zookeeper_setting(server_spec& server, const std::string& name, const std::string& value) {
  for (text_file& file : server.files) {
    if (file.path.filename() == "zoo.cfg") file.text += fmt::format("{}={}\n", name, value);
  }
}

std::string_view zookeeper_durability(const server_settings& settings) {
  return found_in(settings, "forceSync") == "no" ? durability::left_to_kernel : "";
}

// The server reports few of the accepted keys, and it raises only these two to a minimum.
std::optional<std::string> read_zookeeper_setting(const cluster_info& cluster,
                                                  const std::string& name) {
  const std::map<std::string, std::uint32_t> minimums{{"snapCount", 2}, {"commitLogCount", 500}};
  const std::string given = found_in(settings_in(cluster.topology), name);
  const auto number = whole_number<std::uint32_t>(given);
  return number ? std::to_string(std::max(*number, found_in(minimums, name))) : given;
}

constexpr std::array zookeeper_dependencies{
    setting_dependency{"maxwritequeuepolltime", "flushDelay"}};

}  // namespace

const setting_rules zookeeper_setting_rules{
    .reserved = "*port *portaddress *dir server.* admin.* ssl.* 4lw.* dynamicconfigfile",
    .apply = add_zookeeper_setting,
    .problem = zookeeper_problem,
    .durability = zookeeper_durability,
    .read = read_zookeeper_setting,
    .dependencies = zookeeper_dependencies};

}  // namespace lockmark::local
