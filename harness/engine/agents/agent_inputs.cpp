#include "harness/engine/agents/agent_inputs.hpp"

#include <fmt/format.h>
#include <grpcpp/grpcpp.h>

#include <condition_variable>
#include <mutex>
#include <stdexcept>

#include "agents.grpc.pb.h"
#include "harness/base/input_file.hpp"
#include "harness/base/url_text.hpp"
#include "harness/engine/agents/wire/wire.hpp"
#include "harness/engine/participants/assignment.hpp"
#include "harness/job/faults/proxy/detour.hpp"
#include "harness/job/target/scheme.hpp"

namespace lockmark::agents {
namespace {

constexpr duration download_within = std::chrono::minutes{30};
// The coordinator may have to run the password command.
constexpr duration credential_download_limit = std::chrono::seconds{10};
// Well within the time for which a refused login waits for a new password.
constexpr auto credential_refresh_interval = std::chrono::milliseconds{250};

bool is_command_target(const std::string& target) {
  const config::scheme* const scheme = config::find_scheme(target.substr(0, target.find(':')));
  return scheme != nullptr && scheme->form == config::target_form::command;
}

std::string localized(const std::string& text, bool is_url, std::vector<std::string> paths) {
  for (std::string& path : paths) path = is_url ? percent_encoded(path, "-._~/") : path;
  return with_paths(text, paths);
}

std::string through_relay(const std::string& url, faults::detours ways) {
  const auto target = config::parse_target(url);
  if (!target || target->hosts.empty()) return url;
  for (auto& [server, way] : ways) {
    // The certificate is checked against the name.
    const bool keeps_name = target->tls.on && server.host.find("localhost") != std::string::npos;
    if (keeps_name && !way.is_unix_socket()) way.host = server.host;
    if (way.is_unix_socket()) way.host = percent_encoded(way.host);
  }
  return faults::url_by(url, ways);
}

}  // namespace

agent_inputs::agent_inputs(const coordinator_line& line, file_store& store,
                           wire::Assignment assignment)
    : line_(line),
      store_(store),
      assignment_(std::move(assignment)),
      thread_([this](const std::stop_token& stop) { work(stop); }) {}

const local_inputs* agent_inputs::result() const {
  if (!done_) return nullptr;
  if (failure_) std::rethrow_exception(failure_);
  return &inputs_;
}

std::string agent_inputs::trouble() const {
  if (broken_) return "the connection that relays its traffic through the coordinator broke";
  return relay_ ? relay_->trouble() : std::string();
}

void agent_inputs::work(const std::stop_token& stop) {
  try {
    download_files(stop);
    if (assignment_.relayed_size() > 0) {
      open_listeners();
      run_relay(stop);
    }
  } catch (const std::exception&) {
    if (!done_) failure_ = std::current_exception();
    broken_ = true;
  }
  done_ = true;
}

void agent_inputs::download_files(const std::stop_token& stop) {
  std::vector<std::string> paths;
  for (const wire::Attachment& attachment : assignment_.attachments()) {
    const auto index = static_cast<std::uint32_t>(paths.size());
    if (!attachment.shared_path().empty()) {
      paths.push_back(attachment.shared_path());
      continue;
    }
    if (attachment.is_credential()) {
      refresh(stop, credentials_.emplace_back(index));
      paths.push_back(credentials_.back().file.path());
      continue;
    }
    file_store& store = attachment.is_adapter() ? store_.for_adapter(attachment) : store_;
    if (attachment.is_adapter() && !store.has(attachment)) inputs_.has_new_adapter = true;
    const std::filesystem::path path =
        store.receive(attachment, [&](const auto& sink) { download(stop, index, sink); });
    const auto client = assignment_.options().find("client");
    if (client != assignment_.options().end() && client->second == placeholder(index)) {
      inputs_.adapter_folder = path.parent_path();
    }
    paths.push_back(path);
  }
  if (!credentials_.empty()) {
    follower_ = std::jthread([this](const std::stop_token& its) { follow_credentials(its); });
  }
  for (int i = 0; i < std::min(assignment_.numbers_size(), assignment_.targets_size()); ++i) {
    const std::string& target = assignment_.targets(i);
    inputs_.targets[assignment_.numbers(i)] = localized(target, !is_command_target(target), paths);
  }
  for (const auto& [name, value] : assignment_.options()) {
    inputs_.options[name] =
        localized(value, name == "server" || name == run::resource_option, paths);
  }
  inputs_.trace_spool = with_paths(assignment_.trace_spool(), paths);
}

void agent_inputs::download(const std::stop_token& stop, std::uint32_t attachment,
                            const file_store::chunk_sink& sink) {
  const bool is_credential = assignment_.attachments(static_cast<int>(attachment)).is_credential();
  wire::DownloadRequest request;
  *request.mutable_caller() = line_.caller(assignment_.run());
  request.set_attachment(attachment);
  grpc::ClientContext call;
  line_.authorize(call);
  call.set_deadline(deadline_after(is_credential ? credential_download_limit : download_within));
  const std::stop_callback cancel(stop, [&call] { call.TryCancel(); });
  if (!channel_) channel_ = line_.dial();
  const auto stub = wire::Coordinator::NewStub(channel_);
  const auto stream = stub->Download(&call);
  stream->WriteLast(request, {});
  try {
    for (wire::Chunk chunk; stream->Read(&chunk);) sink(chunk.file(), chunk.data());
  } catch (...) {
    call.TryCancel();
    throw;
  }
  if (const grpc::Status status = stream->Finish(); !status.ok()) {
    throw std::runtime_error(fmt::format("could not download {} from the coordinator: {}",
                                         is_credential ? "credentials" : "files",
                                         status.error_message()));
  }
}

void agent_inputs::refresh(const std::stop_token& stop, credential_copy& copy) {
  std::string text;
  download(stop, copy.attachment, [&text](std::uint32_t /*file*/, std::string_view bytes) {
    if (text.size() > max_certificate_bytes) {
      throw std::runtime_error("the coordinator sent credentials that are too large");
    }
    text += bytes;
  });
  if (text.empty() || text == copy.text) return;
  copy.file.replace(text);
  copy.text = std::move(text);
}

void agent_inputs::follow_credentials(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any pause;
  const auto is_stopped = [&stop] { return stop.stop_requested(); };
  while (!pause.wait_for(lock, stop, credential_refresh_interval, is_stopped)) {
    try {
      for (credential_copy& copy : credentials_) refresh(stop, copy);
    } catch (const std::runtime_error&) {
      channel_.reset();  // the copies stay valid until the next attempt
    }
  }
}

void agent_inputs::name_servers(run::interval& measured) const {
  if (servers_.empty()) return;
  const auto server_at = [this](const std::string& address) {
    const auto known = servers_.find(address);
    return known == servers_.end() ? address : known->second;
  };
  for (auto& [start, visit] : measured.visits) visit.server = server_at(visit.server);
  for (const auto& [address, node] : std::exchange(measured.nodes, {})) {
    if (!node.empty()) measured.nodes[server_at(address)].merge(node);
  }
}

void agent_inputs::open_listeners() {
  relay_ = std::make_unique<relay>();
  faults::detours ways;
  for (const wire::Endpoint& each : assignment_.relayed()) {
    const endpoint remote{.address = {each.host(), static_cast<std::uint16_t>(each.port())},
                          .is_socket_folder = each.is_socket_folder()};
    std::filesystem::path folder;
    if (remote.address.is_unix_socket()) folder = store_.new_folder();
    ways[remote.address] = relay_->listen_for(remote, assignment_.keeps_ports(), folder);
    host_port listener = ways[remote.address];
    servers_[to_string(listener)] = to_string(remote.address);
    listener.host = remote.address.host;  // as through_relay() spells it for TLS
    servers_.try_emplace(to_string(listener), to_string(remote.address));
  }
  for (auto& [number, target] : inputs_.targets) target = through_relay(target, ways);
  for (auto& [name, value] : inputs_.options) {
    if (name == "server" || name == run::resource_option) value = through_relay(value, ways);
  }
}

// The stream is not reopened if it breaks, because the connections in it would be lost, and with
// them any lock that is tied to a connection.
void agent_inputs::run_relay(const std::stop_token& stop) {
  grpc::ClientContext call;
  line_.authorize(call);
  const std::stop_callback cancel(stop, [&call] { call.TryCancel(); });
  const auto stub = wire::Coordinator::NewStub(line_.dial());
  const auto stream = stub->Relay(&call);
  wire::Frames frames;
  *frames.mutable_caller() = line_.caller(assignment_.run());
  if (!stream->Write(frames) || !stream->Read(&frames)) {
    throw std::runtime_error(fmt::format("could not open a relay through the coordinator: {}",
                                         stream->Finish().error_message()));
  }
  std::thread writer(
      [&] { relay_->serve([&](const wire::Frames& batch) { return stream->Write(batch); }); });
  done_ = true;
  while (stream->Read(&frames)) relay_->receive(frames);
  broken_ = true;
  relay_->stop();
  call.TryCancel();
  writer.join();
  stream->Finish();
}

}  // namespace lockmark::agents
