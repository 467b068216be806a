#include "harness/engine/agents/credential_copies.hpp"

#include <fmt/format.h>
#include <grpcpp/grpcpp.h>

#include <stdexcept>

#include "agents.grpc.pb.h"
#include "harness/base/input_file.hpp"
#include "harness/engine/agents/wire/wire.hpp"

namespace lockmark::agents {
namespace {

// Well within the time for which a refused login waits for a new password.
constexpr auto credential_refresh_interval = std::chrono::milliseconds{250};
// The coordinator may have to run the password command.
constexpr duration credential_download_limit = std::chrono::seconds{10};

}  // namespace

credential_copies::credential_copies(const coordinator_line& line, std::uint32_t run)
    : line_(line), run_(run), channel_(line.dial()) {}

credential_copies::~credential_copies() {
  {
    const std::scoped_lock guard(mutex_);
    is_stopped_ = true;
    if (call_) call_->TryCancel();
  }
  stopping_.notify_all();
  if (thread_.joinable()) thread_.join();
}

std::filesystem::path credential_copies::add(std::uint32_t attachment) {
  copy& added = copies_.emplace_back();
  added.attachment = attachment;
  refresh(added);
  return added.file.path();
}

void credential_copies::follow() {
  thread_ = std::thread([this] { refresh_until_stopped(); });
}

void credential_copies::refresh(copy& one) {
  const auto call = std::make_shared<grpc::ClientContext>();
  line_.authorize(*call);
  call->set_deadline(deadline_after(credential_download_limit));
  {
    const std::scoped_lock guard(mutex_);
    if (is_stopped_) return;
    call_ = call;
  }
  wire::DownloadRequest request;
  *request.mutable_caller() = line_.caller(run_);
  request.set_attachment(one.attachment);
  const auto stub = wire::Coordinator::NewStub(channel_);
  const auto stream = stub->Download(call.get());
  stream->WriteLast(request, {});
  std::string text;
  for (wire::Chunk chunk; stream->Read(&chunk);) {
    if (text.size() > max_certificate_bytes) call->TryCancel();
    text += chunk.data();
  }
  if (const grpc::Status status = stream->Finish(); !status.ok()) {
    throw std::runtime_error(fmt::format("could not download credentials from the coordinator: {}",
                                         status.error_message()));
  }
  if (text.empty() || text == one.text) return;
  one.file.replace(text);
  one.text = std::move(text);
}

void credential_copies::refresh_until_stopped() {
  std::unique_lock lock(mutex_);
  while (!stopping_.wait_for(lock, credential_refresh_interval, [this] { return is_stopped_; })) {
    lock.unlock();
    try {
      for (copy& one : copies_) refresh(one);
    } catch (const std::runtime_error&) {
      channel_ = line_.dial();  // the copies stay valid until the next attempt
    }
    lock.lock();
  }
}

}  // namespace lockmark::agents
