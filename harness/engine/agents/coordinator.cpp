#include "harness/engine/agents/coordinator.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <grpcpp/grpcpp.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <fstream>
#include <mutex>
#include <optional>
#include <random>
#include <thread>

#include "agents.grpc.pb.h"
#include "harness/base/errors.hpp"
#include "harness/base/url_text.hpp"
#include "harness/engine/agents/agent_worker_pool.hpp"
#include "harness/engine/agents/locality.hpp"
#include "harness/engine/agents/relay.hpp"
#include "harness/engine/agents/wire/wire.hpp"

namespace lockmark::agents {
namespace {

using namespace std::chrono_literals;

using work_stream = grpc::ServerReaderWriter<wire::ToAgent, wire::FromAgent>;
using stamp_stream = grpc::ServerReaderWriter<wire::CoordinatorStamp, wire::AgentStamp>;
using frame_stream = grpc::ServerReaderWriter<wire::Frames, wire::Frames>;
using download_stream = grpc::ServerReaderWriter<wire::Chunk, wire::DownloadRequest>;

// These limit what a connection can send before its token is checked. gRPC accepts more of a call
// only once the handler reads from it.
constexpr int unread_bytes_per_call = 256 << 10;
constexpr int calls_per_connection = 4;

std::optional<std::string> metadata_of(const grpc::ServerContext& call, const char* key) {
  const auto found = call.client_metadata().find(key);
  if (found == call.client_metadata().end()) return std::nullopt;
  return std::string(found->second.data(), found->second.size());
}

// gRPC writes "ipv4:10.0.0.7:4711" or "ipv6:%5B::1%5D:4711".
std::string peer_host(const grpc::ServerContext& call) {
  const std::string peer = call.peer();
  const auto start = peer.find(':') + 1;
  const std::string host = peer.substr(start, peer.rfind(':') - start);
  return percent_decoded(host).value_or(host);
}

grpc::Status not_in_run() {
  return {grpc::StatusCode::PERMISSION_DENIED, "the agent is not part of the current run"};
}

grpc::Status send_text(std::string_view text, download_stream& stream) {
  constexpr std::size_t chunk_size = std::size_t{256} * 1024;
  wire::Chunk chunk;
  for (std::size_t sent = 0; sent < text.size(); sent += chunk_size) {
    chunk.set_data(std::string(text.substr(sent, chunk_size)));
    if (!stream.Write(chunk)) return grpc::Status::CANCELLED;
  }
  return grpc::Status::OK;
}

grpc::Status send_files(const file_set& set, download_stream& to) {
  std::string buffer(std::size_t{256} << 10U, '\0');
  wire::Chunk chunk;
  for (std::uint32_t i = 0; i < set.files.size(); ++i) {
    std::ifstream file(set.files[i].source, std::ios::binary);
    if (!file) return {grpc::StatusCode::NOT_FOUND, "a file is no longer readable"};
    while (file.read(buffer.data(), static_cast<std::streamsize>(buffer.size())).gcount() > 0) {
      chunk.set_file(i);
      chunk.set_data(buffer.data(), static_cast<std::size_t>(file.gcount()));
      if (!to.Write(chunk)) return grpc::Status::CANCELLED;
    }
  }
  return grpc::Status::OK;
}

// If the stream breaks, the connections to the servers stay open until the agent has ended its run
// or is lost. Otherwise a server could hand on a lock whose holder is still being recorded.
void relay_for(agent_link& link, std::uint32_t run, const run_access& access,
               grpc::ServerContext& context, frame_stream& stream) {
  relay servers;
  for (const endpoint& each : access.endpoints) servers.allow(each);
  if (!stream.Write(wire::Frames{})) return;
  const std::jthread reader([&] {
    for (wire::Frames frames; stream.Read(&frames);) servers.receive(frames);
  });
  const std::jthread writer(
      [&] { servers.serve([&](const wire::Frames& batch) { return stream.Write(batch); }); });
  link.wait_for_end_of(run);
  servers.stop();
  context.TryCancel();
}

std::string random_session() {
  std::random_device random;
  return fmt::format("{:08x}{:08x}", random(), random());
}

// The callers that were turned away, and why. Thread-safe. Anyone who can reach the port can be
// refused, so the list has a fixed maximum size.
class refusals {
 public:
  explicit refusals(std::function<void(const std::string&)> tell) : tell_(std::move(tell)) {}

  // Reports the refusal unless it is a repetition. `name` is untrusted and may be empty.
  void add(std::string name, const std::string& host, const std::string& reason) {
    name.resize(std::min(name.size(), max_name_bytes));
    std::ranges::replace_if(name, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    const std::string caller = name.empty() ? "a caller" : "agent " + name;
    const std::string sentence = fmt::format("{} at {} was refused: {}", caller, host, reason);
    const std::scoped_lock guard(mutex_);
    if (sentences_.size() >= max_refusals || std::ranges::contains(sentences_, sentence)) return;
    sentences_.push_back(sentence);
    tell_(sentence);
  }

  // The latest few, for an error message.
  std::vector<std::string> summary() const {
    const std::scoped_lock guard(mutex_);
    if (sentences_.size() <= max_in_summary) return sentences_;
    std::vector<std::string> latest(sentences_.end() - max_in_summary, sentences_.end());
    latest.push_back(fmt::format("{} refusals in all", sentences_.size()));
    return latest;
  }

 private:
  static constexpr std::size_t max_refusals = 1'000;
  static constexpr std::size_t max_in_summary = 3;
  static constexpr std::size_t max_name_bytes = 80;

  const std::function<void(const std::string&)> tell_;
  mutable std::mutex mutex_;
  std::vector<std::string> sentences_;
};

}  // namespace

class coordinator::service final : public wire::Coordinator::Service {
 public:
  service(const real_clock& clock, const coordinator_setup& s)
      : clock_(clock), setup_(s), refusals_(s.tell) {}

  void listen() {
    silence_grpc();
    grpc::SslServerCredentialsOptions tls;
    tls.pem_key_cert_pairs.push_back({setup_.who.key, setup_.who.guests.certificate});
    grpc::ServerBuilder builder;
    builder.AddListeningPort(setup_.listen, grpc::SslServerCredentials(tls), &port_);
    builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);  // it would raise the next limit
    builder.AddChannelArgument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, unread_bytes_per_call);
    builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, calls_per_connection);
    builder.SetMaxReceiveMessageSize(largest_message);
    builder.RegisterService(this);
    server_ = builder.BuildAndStart();
    if (server_ == nullptr || port_ == 0) {
      throw usage_error(
          "--listen: cannot listen on {}; check that the address belongs to this machine and that "
          "the port is free",
          setup_.listen);
    }
  }

  void shut_down() {
    for (agent_link* l : links()) l->dismiss();
    if (server_) server_->Shutdown(deadline_after(1s));
  }

  int port() const { return port_; }
  std::vector<agent_link*> links() const {
    const std::lock_guard guard(mutex_);
    std::vector<agent_link*> all;
    for (const auto& l : links_) all.push_back(l.get());
    return all;
  }
  std::vector<std::string> refused_callers() const { return refusals_.summary(); }

  grpc::Status Work(grpc::ServerContext* context, work_stream* stream) override {
    if (!has_token(*context)) return refuse(*context, *stream, token_problem(*context));
    wire::FromAgent first;
    if (!stream->Read(&first) || !first.has_hello()) return grpc::Status::OK;
    agent_link* link = nullptr;
    if (const std::string why = admit(first.hello(), link); !why.empty()) {
      return refuse(*context, *stream, why);
    }
    wire::ToAgent answer;
    const std::uint64_t connection = link->connect(first.hello().run());
    answer.mutable_welcome()->set_session(link->session());
    answer.mutable_welcome()->set_received(link->received());
    if (stream->Write(answer)) serve(*context, *stream, *link, connection);
    link->disconnect(connection);
    return grpc::Status::OK;
  }

  grpc::Status Stamps(grpc::ServerContext* context, stamp_stream* stream) override {
    if (!has_token(*context)) return not_in_run();
    agent_link* link = nullptr;
    exchange last;
    wire::AgentStamp from;
    while (stream->Read(&from)) {
      const std::int64_t received_ns = to_ns(clock_.now());
      if (link == nullptr) link = link_of(from.session());
      if (link == nullptr) break;
      if (from.heard_ns() != 0 && last.sent_ns != 0) {
        last.heard_ns = from.heard_ns();
        last.drift_ppm = drift_ppm(from.slew_ppm(), clock_slew_ppm());
        link->learn(last);
      }
      last.sent_ns = from.sent_ns();
      last.received_ns = received_ns;
      wire::CoordinatorStamp back;
      back.set_received_ns(received_ns);
      back.set_slew_ppm(clock_slew_ppm());
      last.answered_ns = to_ns(clock_.now());
      back.set_answered_ns(last.answered_ns);
      if (!stream->Write(back)) break;
    }
    return grpc::Status::OK;
  }

  grpc::Status Download(grpc::ServerContext* context, download_stream* stream) override {
    wire::DownloadRequest request;
    if (!has_token(*context) || !stream->Read(&request)) return not_in_run();
    const agent_link* const link = link_of(request.caller().session());
    const auto access = link == nullptr ? std::nullopt : link->access(request.caller().run());
    if (!access || request.attachment() >= access->files.size()) return not_in_run();
    const file_set& set = access->files[request.attachment()];
    return set.credential ? send_text(set.credential(), *stream) : send_files(set, *stream);
  }

  grpc::Status Relay(grpc::ServerContext* context, frame_stream* stream) override {
    wire::Frames first;
    if (!has_token(*context) || !stream->Read(&first)) return not_in_run();
    agent_link* const link = link_of(first.caller().session());
    const auto access = link == nullptr ? std::nullopt : link->access(first.caller().run());
    if (!access) return not_in_run();
    try {
      relay_for(*link, first.caller().run(), *access, *context, *stream);
    } catch (const std::exception& e) {
      return {grpc::StatusCode::RESOURCE_EXHAUSTED, e.what()};
    }
    return grpc::Status::OK;
  }

 private:
  void serve(grpc::ServerContext& context, work_stream& stream, agent_link& link,
             std::uint64_t connection) {
    std::thread writer([&] {
      while (const auto out = link.next(connection)) {
        if (!stream.Write(*out)) break;
        if (out->has_refusal()) break;
      }
      context.TryCancel();  // so that the reader ends, too
    });
    try {
      wire::FromAgent message;
      while (stream.Read(&message) && link.take(connection, message)) continue;
    } catch (const std::exception& e) {
      refusals_.add(link.facts().name, peer_host(context),
                    fmt::format("it sent invalid data: {}", e.what()));
    }
    link.disconnect(connection);
    writer.join();
  }

  // Compares in constant time, which does not reveal how much of a guess was right.
  bool has_token(const grpc::ServerContext& call) const {
    const std::string given = metadata_of(call, token_key).value_or("");
    const std::string& token = setup_.who.guests.token;
    return given.size() == token.size() &&
           CRYPTO_memcmp(given.data(), token.data(), token.size()) == 0;
  }

  std::string token_problem(const grpc::ServerContext& call) const {
    if (metadata_of(call, token_key)) return "the agent's invitation token does not match this run";
    if (metadata_of(call, other_invitation_key)) {
      return "its invitation is from another coordinator or an earlier command";
    }
    return "it sent no token in its request headers";
  }

  grpc::Status refuse(const grpc::ServerContext& call, work_stream& stream,
                      const std::string& why) {
    refusals_.add(metadata_of(call, name_key).value_or(""), peer_host(call), why);
    wire::ToAgent answer;
    answer.mutable_refusal()->set_sentence(why);
    stream.Write(answer);
    return grpc::Status::OK;
  }

  // The reason against; empty: `link` is its link.
  std::string admit(const wire::Hello& hello, agent_link*& link) {
    const std::lock_guard guard(mutex_);
    if (hello.protocol() != protocol || hello.build() != setup_.build) {
      return fmt::format(
          "the agent runs {}, but the coordinator runs {}; all machines need the same build",
          hello.build(), setup_.build);
    }
    if (!hello.session().empty()) {
      link = find(hello.session());
      return link == nullptr ? "the agent's session belongs to another run" : "";
    }
    const auto has_name = [&](const auto& l) { return l->facts().name == hello.name(); };
    if (std::ranges::any_of(links_, has_name)) {
      return fmt::format("an agent named {} has already joined; choose another name with --name",
                         hello.name());
    }
    if (links_.size() >= setup_.agents) {
      return fmt::format("all expected agents have already joined (--agents {})", setup_.agents);
    }
    host_facts facts{hello.name(), hello.host(), hello.cores()};
    facts.shares_network = network_mark::exists_here(hello.network_mark());
    facts.shares_files =
        facts.shares_network && !hello.file_view().empty() && hello.file_view() == file_view();
    links_.push_back(std::make_unique<agent_link>(clock_, std::move(facts), random_session()));
    link = links_.back().get();
    return {};
  }

  agent_link* find(const std::string& session) const {
    for (const auto& l : links_) {
      if (l->session() == session) return l.get();
    }
    return nullptr;
  }
  agent_link* link_of(const std::string& session) const {
    const std::lock_guard guard(mutex_);
    return find(session);
  }

  const real_clock& clock_;
  const coordinator_setup& setup_;
  refusals refusals_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
  mutable std::mutex mutex_;
  std::vector<std::unique_ptr<agent_link>> links_;
};

coordinator::coordinator(const real_clock& clock, coordinator_setup s)
    : clock_(clock), setup_(std::move(s)), service_(std::make_unique<service>(clock, setup_)) {
  service_->listen();
}

coordinator::~coordinator() {
  service_->shut_down();
}

std::string coordinator::address() const {
  const auto colon = setup_.listen.rfind(':');
  return fmt::format("{}:{}", setup_.listen.substr(0, colon), service_->port());
}

std::string coordinator::invitation_text() const {
  return to_text(setup_.who.guests);
}

std::vector<agent_link*> coordinator::links() const {
  return service_->links();
}

void coordinator::wait(const std::atomic<int>& interrupts,
                       const std::function<std::string(bool)>& launch_problem) {
  const time_point by = clock_.now() + setup_.within;
  const auto ready = [&] {
    const auto all = links();
    return all.size() >= setup_.agents && std::ranges::all_of(all, &agent_link::knows_clock);
  };
  while (!ready()) {
    if (interrupts.load() > 0) throw usage_error("interrupted before the agents had joined");
    const bool is_late = clock_.now() > by;
    const std::string problem = launch_problem(is_late);
    if (is_late || !problem.empty()) {
      std::vector<std::string> causes = service_->refused_callers();
      if (is_late && causes.empty()) causes.push_back(explain_timeout());
      if (!problem.empty()) causes.push_back(problem);
      throw usage_error("--agents: {} of {} agents joined {}{}; {}", links().size(), setup_.agents,
                        address(),
                        is_late ? fmt::format(" within {:g} s", to_seconds(setup_.within)) : "",
                        fmt::join(causes, "; "));
    }
    block_until(clock_.now() + 20ms);
  }
}

// For a wait in which nobody was refused.
std::string coordinator::explain_timeout() const {
  const std::vector<agent_link*> joined = links();
  const auto unready = std::ranges::find_if_not(joined, &agent_link::knows_clock);
  if (joined.size() >= setup_.agents && unready != joined.end()) {
    return fmt::format("{} has not exchanged timestamps yet", (*unready)->facts().label());
  }
  const bool is_local = setup_.listen.starts_with("127.");
  return fmt::format("no {}agent connected to that address{}", joined.empty() ? "" : "other ",
                     is_local ? ", which other machines cannot reach (see --listen)" : "");
}

double coordinator::cores() const {
  double sum = 0;
  for (const agent_link* l : links()) sum += l->lost() ? 0 : l->facts().cores;
  return sum;
}

std::unique_ptr<run::separate_pool> coordinator::make_pool(const run::process_pool_setup& who,
                                                           const run_inputs& inputs) {
  return std::make_unique<agent_worker_pool>(clock_, links(), who, inputs, ++runs_, setup_.tell);
}

}  // namespace lockmark::agents
