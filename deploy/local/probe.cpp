#include "deploy/local/probe.hpp"

#include <array>
#include <memory>

#include "harness/base/async/scope.hpp"
#include "harness/base/async/transport.hpp"
#include "harness/base/files.hpp"

namespace lockmark::local {
namespace {

verdict judge_redis(std::string_view answer) {
  if (answer.find("\r\n") == std::string_view::npos) return verdict::more;
  return answer.starts_with("+PONG") ? verdict::ready : verdict::not_yet;  // or -LOADING
}

// Null without TLS. A request may contain a password, so the certificate must come from the
// cluster's own authority. Its name does not matter.
std::shared_ptr<const tls_context> tls_context_in(const std::string& folder) {
  if (folder.empty()) return nullptr;
  tls_settings settings;
  settings.verify_name = false;
  settings.ca = folder + "/ca.pem";
  if (has_file(folder + "/client.pem")) {
    settings.cert = folder + "/client.pem";
    settings.key = folder + "/client.key";
  }
  return std::make_shared<tls_context>(settings);
}

// Sets `answer` once the judge calls it ready.
task<void> run_probe(loop& l, const probe& ask, std::uint16_t port, time_point deadline,
                     std::string& answer) {
  transport server(l, tls_context_in(ask.tls_folder));
  std::error_code error = co_await server.connect("127.0.0.1", port, deadline);
  if (!error) error = co_await server.write_all(ask.question, deadline);
  if (error) co_return;
  std::string so_far;
  std::array<char, 4096> buffer{};
  verdict judged = verdict::more;
  while (judged == verdict::more) {
    const received got = co_await server.read_some(buffer, deadline);
    if (got.error) co_return;
    judged = ask.judge(so_far.append(buffer.data(), got.bytes));
  }
  if (judged == verdict::ready) answer = std::move(so_far);
}

}  // namespace

probe redis_probe() {
  return {"PING\r\n", judge_redis};
}

std::string answer_of(const probe& ask, int port, duration time_limit) {
  const real_clock clock;
  loop l(clock);
  std::string answer;
  run_to_end(l, run_probe(l, ask, static_cast<std::uint16_t>(port), l.now() + time_limit, answer));
  return answer;
}

bool answers(const probe& ask, int port, duration time_limit) {
  return !answer_of(ask, port, time_limit).empty();
}

}  // namespace lockmark::local
