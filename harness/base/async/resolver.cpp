#include "harness/base/async/resolver.hpp"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <asio/ip/address.hpp>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "harness/base/async/background_call.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/process/interrupts.hpp"

namespace lockmark {
namespace {

// The error codes of getaddrinfo().
class lookup_category final : public std::error_category {
 public:
  const char* name() const noexcept override { return "lookup"; }
  std::string message(int code) const override {
    const std::string reason =
        code == EAI_AGAIN ? "no name server answered in time" : ::gai_strerror(code);
    return "cannot resolve the host name: " + reason;
  }
};

std::error_code lookup_error(int code) {
  static const lookup_category category;
  return {code, category};
}

// Runs on a thread that may outlive the program's static objects.
int look_up(const std::string& host, std::vector<std::string>& addresses) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found)) return error;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    const bool has_text = ::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(),
                                        nullptr, 0, NI_NUMERICHOST) == 0;
    if (has_text && std::ranges::count(addresses, std::string(text.data())) == 0) {
      addresses.emplace_back(text.data());
    }
  }
  ::freeaddrinfo(found);
  return addresses.empty() ? EAI_NONAME : 0;
}

struct pending_lookup {
  int error = 0;
  std::vector<std::string> addresses;
};

struct shared_lookup {
  std::shared_ptr<pending_lookup> result;
  background_call call;
};

// Connections that ask at the same time share one lookup, so a dead name server costs one thread
// for each name.
shared_lookup join_lookup(const std::string& host) {
  static std::mutex mutex;
  static std::map<std::string, shared_lookup> running;
  const std::lock_guard lock(mutex);
  std::erase_if(running, [](const auto& entry) { return entry.second.call.is_done(); });
  if (const auto found = running.find(host); found != running.end()) return found->second;
  const auto result = std::make_shared<pending_lookup>();
  const background_call call([result, host] { result->error = look_up(host, result->addresses); });
  return running.emplace(host, shared_lookup{result, call}).first->second;
}

class silent_addresses {
 public:
  static silent_addresses& of_process() {
    static silent_addresses only;
    return only;
  }
  void add(const std::string& address, std::uint16_t port, time_point now) {
    const std::lock_guard lock(mutex_);
    until_[{address, port}] = now + std::chrono::minutes{1};
  }
  // The address that has been silent most recently comes last.
  void move_to_end(std::vector<std::string>& addresses, std::uint16_t port, time_point now) {
    const std::lock_guard lock(mutex_);
    std::ranges::stable_sort(addresses, {}, [&](const std::string& address) {
      const auto found = until_.find({address, port});
      return found == until_.end() ? now : std::max(now, found->second);
    });
  }

 private:
  std::mutex mutex_;
  std::map<std::pair<std::string, std::uint16_t>, time_point> until_;
};

resolved_host result_of(const shared_lookup& lookup) {
  const int error = lookup.call.is_done() ? lookup.result->error : EAI_AGAIN;
  if (error != 0) return {.error = lookup_error(error)};
  return {.addresses = lookup.result->addresses};
}

task<void> resolve_unless_interrupted(loop& l, std::string host, time_point deadline,
                                      resolved_host& found) {
  const shared_lookup lookup = join_lookup(host);
  const int interrupts_before = interrupts_so_far();
  while (!lookup.call.is_done() && l.now() < deadline && interrupts_so_far() == interrupts_before) {
    const time_point next_look = std::min(deadline, l.now() + std::chrono::milliseconds{50});
    co_await lookup.call.wait(l, next_look);
  }
  found = result_of(lookup);
}

}  // namespace

task<resolved_host> resolve_host(loop& l, std::string host, time_point deadline) {
  resolved_host found;
  std::error_code not_numeric;
  asio::ip::make_address(host, not_numeric);
  if (!not_numeric || host.starts_with('/')) {
    found.addresses.push_back(std::move(host));
    co_return found;
  }
  const shared_lookup lookup = join_lookup(host);
  co_await lookup.call.wait(l, deadline);
  co_return result_of(lookup);
}

resolved_host resolve_host_and_block(const std::string& host, duration limit) {
  const real_clock clock;
  loop l(clock);
  resolved_host found;
  run_to_end(l, resolve_unless_interrupted(l, host, l.now() + limit, found));
  return found;
}

address_attempts::address_attempts(loop& l, std::vector<std::string> addresses, std::uint16_t port,
                                   time_point deadline)
    : loop_(l),
      queue_(std::move(addresses)),
      distinct_(queue_.size()),
      port_(port),
      deadline_(deadline) {
  if (distinct_ > 1) silent_addresses::of_process().move_to_end(queue_, port_, loop_.now());
}

bool address_attempts::next() {
  const time_point now = loop_.now();
  if (started_ == queue_.size() || (started_ > 0 && now >= deadline_)) return false;
  const auto remaining = static_cast<duration::rep>(queue_.size() - started_);
  ++started_;
  connect_by_ = deadline_;
  if (remaining == 1 || now >= deadline_) return true;
  duration share = (deadline_ - now) / remaining;
  // Linux repeats an unanswered SYN after a second.
  if (started_ <= distinct_) share = std::min<duration>(share, std::chrono::milliseconds{500});
  connect_by_ = now + share;
  return true;
}

void address_attempts::was_silent() {
  if (distinct_ == 1) return;
  std::string silent = address();
  silent_addresses::of_process().add(silent, port_, loop_.now());
  if (started_ <= distinct_) queue_.push_back(std::move(silent));
}

bool is_connected(int socket) {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  return ::getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &size) == 0;
}

}  // namespace lockmark
