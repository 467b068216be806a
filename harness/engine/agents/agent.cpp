#include "harness/engine/agents/agent.hpp"

#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <new>
#include <optional>
#include <string>

#include "harness/base/async/loop.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/signal.hpp"
#include "harness/base/async/tls.hpp"
#include "harness/engine/agents/agent_run.hpp"
#include "harness/engine/agents/coordinator_line.hpp"
#include "harness/engine/agents/invitation.hpp"
#include "harness/engine/agents/locality.hpp"
#include "harness/engine/agents/wire/wire.hpp"
#include "harness/job/target/target.hpp"
#include "harness/job/target/url.hpp"
#include "harness/measure/host/host.hpp"

namespace lockmark::agents {
namespace {

using namespace std::chrono_literals;

struct join_obstacle {
  std::string cause;  // for the user
  // In PEM, if the server is a coordinator but not the one in the invitation.
  std::string other_certificate{};
};

std::string pem_text(X509* certificate) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> pem(BIO_new(BIO_s_mem()), BIO_free);
  if (!pem || PEM_write_bio_X509(pem.get(), certificate) != 1) throw std::bad_alloc();
  char* text = nullptr;
  const long size = BIO_get_mem_data(pem.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

bool is_same_certificate(X509* certificate, const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.c_str(), -1), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> other(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr), X509_free);
  return other && X509_cmp(certificate, other.get()) == 0;
}

std::string connect_failure(std::error_code error) {
  if (error == std::errc::connection_refused) {
    return "connection refused; check the address, and that the coordinator is waiting for agents";
  }
  if (error == std::errc::timed_out) {
    return "the connection timed out; check the address, and that no firewall blocks the port";
  }
  return error.message();
}

std::string handshake_failure(std::error_code error) {
  if (!error || error.category() == tls_category() || error == std::errc::protocol_error) {
    return "the server is not a lockmark coordinator; check the port";
  }
  if (error == std::errc::timed_out) {
    return "the server accepted the connection but did not reply; it is stalled or is not a "
           "lockmark coordinator";
  }
  return "the server closed the connection; it is shutting down or is not a lockmark coordinator";
}

join_obstacle check_certificate(X509* shown, const std::string& expected) {
  if (X509_check_host(shown, coordinators_name, 0, 0, nullptr) != 1) {
    return {"the server's certificate is not that of a lockmark coordinator; check the port"};
  }
  if (!is_same_certificate(shown, expected)) {
    return {
        "its certificate does not match the invitation; use this coordinator's current "
        "invitation",
        pem_text(shown)};
  }
  return {"it has the right certificate, but has not accepted or refused this agent"};
}

// Finds out why an agent cannot connect to its coordinator. gRPC reports only that it cannot.
// Connects and looks at the server's certificate. Sends nothing but a TLS handshake.
// `certificate` is the invitation's, in PEM.
task<join_obstacle> find_join_obstacle(loop& l, host_port coordinator, std::string certificate,
                                       time_point deadline) {
  tls_settings any_certificate;
  any_certificate.verify = false;
  tls_stream server(l, std::make_shared<tls_context>(any_certificate));
  const auto error = co_await server.connect(coordinator.host, coordinator.port, deadline);
  if (server.session() == nullptr) co_return join_obstacle{connect_failure(error)};
  X509* const shown = SSL_get0_peer_certificate(server.session());
  if (shown == nullptr) co_return join_obstacle{handshake_failure(error)};
  co_return check_certificate(shown, certificate);
}



constexpr duration look_every = 20ms;
// Load that nobody controls ends after this, and so does the agent.
constexpr duration gone_after = 4s;
// A longer pause was no waiting, but a process that did not run.
constexpr duration longest_step = 200ms;
constexpr duration flush_within = 2s;
// An agent that has not been welcomed after this time looks for the cause, and then does so again.
constexpr duration probe_every = 500ms;
constexpr duration probe_within = 3s;

host_port coordinator_address(const std::string& join) {
  const auto address = config::split_host(join, 1);
  if (address && !address->host.empty() && address->port != 0) return *address;
  throw usage_error("--join: expected ADDRESS:PORT, such as 10.0.0.5:7070, not '{}'", join);
}

class agent {
 public:
  agent(loop& l, const real_clock& clock, const agent_setup& s)
      : loop_(l),
        clock_(clock),
        setup_(s),
        address_(coordinator_address(s.join)),
        news_(l),
        line_(clock, s.join, s.guests, hello_of(s),
              [this] { loop_.post([this] { news_.set(); }); }) {}

  task<void> live() {
    co_await join();
    while (!dismissed_) {
      co_await news_.wait_until(clock_.now() + look_every);
      look();
      if (assigned_) co_await work();
    }
  }

 private:
  wire::Hello hello_of(const agent_setup& s) const {
    wire::Hello h;
    h.set_protocol(protocol);
    h.set_build(s.build);
    h.set_name(s.name);
    h.set_host(run::describe_host().host_name);
    h.set_cores(run::usable_cores());
    h.set_network_mark(mark_.name());
    h.set_file_view(file_view());
    return h;
  }

  // The line keeps trying to connect. Meanwhile, probes find out what prevents it.
  task<void> join() {
    const time_point by = clock_.now() + setup_.within;
    std::string cause;
    while (true) {
      co_await wait_for_answer(std::min(by, clock_.now() + probe_every));
      if (line_.welcomed()) break;
      if (is_interrupted() && !cause.empty()) {
        throw usage_error("interrupted while trying to join {}: {}", setup_.join, cause);
      }
      refuse_to_stay();
      if (clock_.now() >= by && !cause.empty()) {
        throw no_server(fmt::format("could not join a coordinator at {} within {:g} s: {}",
                                    setup_.join, to_seconds(setup_.within), cause));
      }
      cause = co_await probe();
    }
    setup_.tell(fmt::format("joined {} as {}", setup_.join, setup_.name));
  }

  task<void> wait_for_answer(time_point by) {
    while (!line_.welcomed() && line_.refusal().empty() && !is_interrupted() && clock_.now() < by) {
      co_await loop_.sleep_for(look_every);
    }
  }

  // Returns what keeps the agent from joining. Throws if waiting cannot help.
  task<std::string> probe() {
    const join_obstacle found = co_await find_join_obstacle(
        loop_, address_, setup_.guests.certificate, clock_.now() + probe_within);
    if (found.other_certificate.empty()) co_return found.cause;
    line_.report_other_invitation(found.other_certificate);
    throw usage_error("could not join the coordinator at {}: {}", setup_.join, found.cause);
  }

  bool is_interrupted() const {
    return setup_.interrupts != nullptr && setup_.interrupts->load() > 0;
  }

  void refuse_to_stay() const {
    if (const std::string why = line_.refusal(); !why.empty()) {
      throw usage_error("the coordinator at {} refused this agent: {}", setup_.join, why);
    }
    if (is_interrupted()) throw usage_error("interrupted");
  }

  // Only time in which this process ran counts: when it was stopped, the coordinator may have
  // spoken all the while. REQUIRES: called every few ms.
  bool is_alone() {
    const time_point now = clock_.now(), heard_at = line_.heard_at();
    if (heard_at != heard_at_) unheard_ = {};
    heard_at_ = heard_at;
    unheard_ += std::min<duration>(now - looked_at_, longest_step);
    looked_at_ = now;
    return unheard_ > gone_after;
  }

  void look() {
    refuse_to_stay();
    if (is_alone()) {
      throw no_server(fmt::format("lost the connection to the coordinator at {}", setup_.join));
    }
    for (wire::ToAgent& message : line_.take()) hear(message);
  }

  void hear(wire::ToAgent& message) {
    if (message.has_dismissal()) dismissed_ = true;
    if (message.has_assignment()) {
      assigned_ = std::move(*message.mutable_assignment());
      line_.has_run(assigned_->run());
    }
    if (message.has_orders()) orders_ = message.orders();
  }

  // One run, to its end.
  task<void> work() {
    const wire::Assignment a = std::move(*assigned_);
    assigned_.reset();
    agent_run running(loop_, clock_, setup_, line_, files_, hello_of(setup_), a);
    std::string gone;
    while (!running.over()) {
      for (wire::ToAgent& message : line_.take()) hear(message);
      if (gone.empty()) gone = why_alone();
      if (!gone.empty()) end_alone(a.run());
      if (orders_.run() == a.run()) running.obey(orders_);
      running.step();
      co_await news_.wait_until(clock_.now() + look_every);
    }
    const bool delivered = line_.flush(clock_.now() + flush_within);
    if (gone.empty() && !delivered)
      gone = fmt::format("lost the connection to the coordinator at {}", setup_.join);
    if (gone.empty()) co_return;
    if (!delivered) gone = fmt::format("{}; {}", gone, running.keep_part());
    if (is_interrupted()) throw usage_error("{}", gone);
    throw no_server(gone);
  }

  // The window ends here, because nobody else can say so.
  void end_alone(std::uint32_t run) {
    if (orders_.run() != run) orders_.Clear();
    orders_.set_run(run);
    if (orders_.window_start_ns() != 0 && orders_.window_end_ns() == 0) {
      orders_.set_window_end_ns(to_ns(clock_.now()));
    }
    orders_.set_stop(true);
    orders_.set_hurry(true);
    orders_.set_close(true);
  }

  // Why the run ends here, whatever the coordinator may want.
  std::string why_alone() {
    if (const std::string why = line_.refusal(); !why.empty()) return why;
    if (is_alone()) {
      return fmt::format("lost the connection to the coordinator at {}", setup_.join);
    }
    return is_interrupted() ? "interrupted" : "";
  }

  loop& loop_;
  const real_clock& clock_;
  const agent_setup& setup_;
  const host_port address_;
  const network_mark mark_;
  file_store files_;
  signal news_;
  coordinator_line line_;
  std::optional<wire::Assignment> assigned_;
  wire::Orders orders_;
  bool dismissed_ = false;
  time_point looked_at_{}, heard_at_{};
  duration unheard_{};
};

// The folder of its parts goes with the agent if it came with it and nothing was kept.
class folder_of_parts {
 public:
  explicit folder_of_parts(std::filesystem::path where)
      : path_(std::move(where)), was_there_(std::filesystem::exists(path_)) {}
  folder_of_parts(const folder_of_parts&) = delete;
  folder_of_parts& operator=(const folder_of_parts&) = delete;
  ~folder_of_parts() {
    std::error_code ignored;
    if (!was_there_) std::filesystem::remove(path_, ignored);
  }

 private:
  const std::filesystem::path path_;
  const bool was_there_;
};

}  // namespace

void be_agent(const real_clock& clock, const agent_setup& s) {
  if (has_faked_clock()) {
    throw usage_error(
        "this agent's clock differs from its kernel's, so its timers cannot work; start it without "
        "faketime or a similar library. The machine's own clock need not be correct");
  }
  const folder_of_parts parts(s.keep);
  loop l{clock};
  agent one(l, clock, s);
  run_to_end(l, one.live());
}

}  // namespace lockmark::agents
