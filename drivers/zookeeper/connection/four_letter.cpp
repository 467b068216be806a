#include "drivers/zookeeper/connection/four_letter.hpp"

#include <utility>

#include "drivers/zookeeper/connection/connection_failure.hpp"
#include "harness/base/async/lanes.hpp"
#include "harness/base/async/transport.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr std::size_t longest_answer = 1 << 20;

task<word_answer> ask_server(loop& l, server_address at, std::string word, time_point deadline) {
  word_answer answer;
  transport server(l, at.tls);
  std::error_code error = co_await server.connect(at.host, at.port, deadline);
  answer.accepted = !error || is_hang_up(error);
  if (!error) error = co_await server.write_all(word, deadline);
  std::string part(4096, '\0');
  while (!error && answer.text.size() < longest_answer) {
    const received some = co_await server.read_some(part, deadline);
    answer.text.append(part, 0, some.bytes);
    error = some.error;
  }
  // A name lookup that runs out of time has its own error.
  answer.timed_out = error == std::errc::timed_out || (!answer.accepted && l.now() >= deadline);
  if (answer.timed_out) answer.text.clear();
  if (answer.text.empty()) answer.failure = explain_error(at, error).text;
  co_return answer;
}

}  // namespace

task<std::vector<word_answer>> ask_all(loop& l, std::vector<server_address> hosts, std::string word,
                                       time_point deadline) {
  const auto ask = [&](std::size_t i) { return ask_server(l, hosts[i], word, deadline); };
  co_return co_await gather(l, hosts.size(), ask);
}

std::map<std::string, std::string, std::less<>> fields_in(std::string_view text,
                                                          std::string_view separator) {
  std::map<std::string, std::string, std::less<>> fields;
  for (const std::string_view line : split(text, '\n')) {
    const auto at = line.find(separator);
    if (at != line.npos) fields.emplace(line.substr(0, at), line.substr(at + separator.size()));
  }
  return fields;
}

std::map<std::string, std::uint64_t> numbers_in(std::string_view text, std::string_view separator) {
  std::map<std::string, std::uint64_t> numbers;
  for (const auto& [name, value] : fields_in(text, separator)) {
    if (const auto number = whole_number<std::uint64_t>(value)) numbers.emplace(name, *number);
  }
  return numbers;
}

}  // namespace lockmark::zookeeper
