#include "deploy/local/cluster.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "deploy/local/ask.hpp"
#include "deploy/local/directory.hpp"
#include "deploy/local/keeper.hpp"
#include "deploy/local/process.hpp"
#include "deploy/local/server_settings.hpp"

namespace lockmark::local {
namespace {

using namespace std::chrono_literals;

// More than the keeper's own two grace periods.
constexpr std::chrono::seconds stop_time_limit = 20s;
constexpr std::size_t largest_reply = 256 * 1024;

// Ends a process of a cluster whose keeper has died, and waits for it. Its id may have been reused:
// it is known by its working directory. One without a directory is already dying.
void end_survivor(pid_t pid, const std::filesystem::path& directory) noexcept {
  const unique_fd process = hold_process(pid);
  if (!process) return;
  std::error_code dying;
  const auto place = std::filesystem::read_symlink(fmt::format("/proc/{}/cwd", pid), dying);
  if (!dying && !is_below(place, directory)) return;
  if (!dying) send_signal(process, SIGKILL);
  wait_until_ended(pid, stop_time_limit);
}

// The servers, and processes of theirs (PostgreSQL's, one for each connection), which would go on
// writing to the directory for a while.
void end_survivors(const cluster_info& cluster) noexcept {
  const time_point deadline = real_clock{}.now() + stop_time_limit;
  for (const server_info& server : cluster.servers) end_survivor(server.pid, cluster.directory);
  for (auto left = processes_in(cluster.directory); !left.empty() && real_clock{}.now() < deadline;
       left = processes_in(cluster.directory)) {
    for (const pid_t pid : left) end_survivor(pid, cluster.directory);
  }
}

}  // namespace

struct cluster::state {
  unique_fd control;
  child_process keeper;
  std::string name;
  cluster_info info;

  std::vector<peer_way> receive();
  void put_between(const go_between& who);
  void request(const std::string& message);
  void stop() noexcept;
};

// A signal with a handler ends the wait: the handler has told the program to end.
std::vector<peer_way> cluster::state::receive() {
  std::string text(largest_reply, '\0');
  const ssize_t size = recv(control.get(), text.data(), text.size(), 0);
  if (size < 0 && errno == EINTR)
    throw start_error(fmt::format("starting {} was interrupted by a signal", name));
  if (size <= 0)
    throw start_error(fmt::format("the supervisor process for {} exited unexpectedly", name));
  text.resize(static_cast<std::size_t>(size));
  reply answer = reply_from_json(text);
  if (!answer.error.empty()) throw start_error(answer.error, answer.log);
  info = std::move(answer.cluster);
  return std::move(answer.ways);
}

// The keeper holds its servers back until it has received the ports between them.
void cluster::state::put_between(const go_between& who) {
  std::string message = "ways";
  for (const int port : who(receive())) message += fmt::format(" {}", port);
  send(control.get(), message.data(), message.size(), MSG_NOSIGNAL);
}

void cluster::state::request(const std::string& message) {
  send(control.get(), message.data(), message.size(), MSG_NOSIGNAL);
  receive();
}

void cluster::state::stop() noexcept {
  if (!control) return;
  // Closing is not enough: a copy of the descriptor in a forked child would keep it open.
  shutdown(control.get(), SHUT_RDWR);
  control.reset();
  if (!keeper.exits_within(stop_time_limit)) keeper.signal(SIGKILL);  // the servers die with it
  keeper.wait();
  if (info.directory.empty()) return;
  end_survivors(info);
  // The start of another cluster may be removing it already.
  eventually(
      [this] {
        std::error_code ignored;
        remove_if_abandoned(info.directory);
        return !std::filesystem::exists(info.directory, ignored);
      },
      stop_time_limit);
}

cluster::cluster(std::unique_ptr<state> running) : state_(std::move(running)) {}
cluster::cluster(cluster&&) noexcept = default;

cluster& cluster::operator=(cluster&& other) noexcept {
  std::swap(state_, other.state_);
  return *this;
}

cluster::~cluster() {
  stop();
}

cluster cluster::start(std::string_view name, options with) {
  return start(find_topology(name), with);
}

cluster cluster::start(const topology& what, options with) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    throw start_error(fmt::format("cannot start the supervisor process for {}: {}", what.name,
                                  std::strerror(errno)));
  }
  unique_fd ours{ends[0]}, keepers{ends[1]};

  auto running = std::make_unique<state>();
  try {
    running->keeper = child_process::forked([&] { run_keeper(what, with, keepers.get()); });
  } catch (const std::system_error& error) {
    throw start_error(fmt::format("cannot start the supervisor process for {}: {}", what.name,
                                  error.code().message()));
  }
  running->control = std::move(ours);
  running->name = what.name;
  keepers.reset();
  cluster result{std::move(running)};  // from here on its destructor cleans up
  try {
    if (with.between) result.state_->put_between(with.between);
    result.state_->receive();
  } catch (const start_error& error) {
    throw blame_settings(what.name, error);
  }
  confirm_settings(result.info());
  return result;
}

const cluster_info& cluster::info() const {
  return state_->info;
}

void cluster::kill(std::string_view server, int signal) {
  state_->request(fmt::format("kill {} {}", signal, server));
}

void cluster::restart(std::string_view server) {
  state_->request(fmt::format("restart {}", server));
}

void cluster::revive(std::string_view server, bool with_data) {
  state_->request(fmt::format("{} {}", with_data ? "revive" : "revive-empty", server));
}

// The server reads the offset at any time, and write() does not promise to store it in one piece.
void cluster::jump_clock(std::string_view server, duration ahead) {
  const std::string file = clock_file(directory(), server).string();
  const unique_fd clock{open(file.c_str(), O_RDWR | O_CLOEXEC)};
  constexpr std::size_t size = sizeof(std::int64_t);
  void* const shared =
      clock ? mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, clock.get(), 0) : MAP_FAILED;
  if (shared == MAP_FAILED) {
    throw start_error(
        fmt::format("cannot change the clock of {}: {}", server, std::strerror(errno)));
  }
  std::atomic_ref<std::int64_t>(*static_cast<std::int64_t*>(shared)).store(ahead.count());
  munmap(shared, size);
}

void cluster::detach() {
  state_->request("detach");
  state_->keeper.release();
  state_.reset();
}

void cluster::stop() noexcept {
  if (state_) state_->stop();
}

}  // namespace lockmark::local
