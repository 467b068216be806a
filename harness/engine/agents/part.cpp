#include "harness/engine/agents/part.hpp"

#include <sys/stat.h>

#include "harness/base/byte_reader.hpp"
#include "harness/base/byte_writer.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/input_file.hpp"
#include "harness/engine/agents/wire/wire.hpp"
#include "harness/job/redaction.hpp"

namespace lockmark::agents {
namespace {

// A record stands after its length, lowest byte first.
constexpr int size_bytes = 4;

// False: there is none, or not all of it.
bool read_record(std::istream& in, wire::PartRecord& record) {
  std::string length = zeros(size_bytes);
  if (!in.read(length.data(), size_bytes)) return false;
  const std::uint64_t size = byte_reader{length}.little_endian(size_bytes);
  if (size == 0 || size > largest_message) return false;
  std::string bytes(size, '\0');
  in.read(bytes.data(), static_cast<std::streamsize>(size));
  return in.gcount() == static_cast<std::streamsize>(size) && record.ParseFromString(bytes);
}

}  // namespace

part_writer::part_writer(std::filesystem::path folder, const wire::Hello& agent,
                         wire::Assignment assignment, std::int64_t at_ns, std::int64_t wall_ns)
    : folder_(std::move(folder)) {
  create_private_folders(folder_);
  out_.open(folder_ / part_name, std::ios::binary);
  if (!out_) throw file_error(folder_ / part_name, "cannot be written", "failed to open the file");
  ::chmod((folder_ / part_name).c_str(), 0600);
  // Nothing that would let its reader in: neither here nor at the servers.
  assignment.clear_targets();
  assignment.clear_options();
  assignment.clear_attachments();  // their paths name the user's folders
  const config::job job = config::parse_job(assignment.job(), "the coordinator's job");
  assignment.set_job(config::print_job(config::redacted(job)));
  wire::PartRecord record;
  *record.mutable_beginning()->mutable_agent() = agent;
  *record.mutable_beginning()->mutable_assignment() = std::move(assignment);
  record.mutable_beginning()->set_wall_ns(wall_ns);
  write(record, at_ns);
}

part_writer::~part_writer() {
  if (kept_) return;
  out_.close();
  std::error_code ignored;
  std::filesystem::remove(folder_ / part_name, ignored);
  std::filesystem::remove(folder_, ignored);
}

void part_writer::write(wire::PartRecord& record, std::int64_t at_ns) {
  record.set_at_ns(at_ns);
  const std::string bytes = record.SerializeAsString();
  out_ << little_endian(bytes.size(), size_bytes) << bytes;
}

void part_writer::add(const exchange& e, std::int64_t at_ns) {
  wire::PartRecord record;
  wire::Exchange& x = *record.mutable_exchange();
  x.set_sent_ns(e.sent_ns);
  x.set_received_ns(e.received_ns);
  x.set_answered_ns(e.answered_ns);
  x.set_heard_ns(e.heard_ns);
  x.set_drift_ppm(e.drift_ppm);
  write(record, at_ns);
}

void part_writer::add(const wire::Orders& o, std::int64_t at_ns) {
  wire::PartRecord record;
  *record.mutable_orders() = o;
  write(record, at_ns);
}

void part_writer::add_report(const std::string& bytes, std::int64_t at_ns) {
  wire::PartRecord record;
  record.set_report(bytes);
  write(record, at_ns);
}

bool part_writer::keep() {
  kept_ = true;
  out_.flush();
  return out_.good();
}

std::vector<wire::PartRecord> read_part(const std::filesystem::path& folder) {
  check_input_size(folder / part_name, max_log_bytes);
  std::ifstream in(folder / part_name, std::ios::binary);
  if (!in) {
    throw usage_error(
        "{}: {} not found; expected a folder of partial results that an agent saved after losing "
        "its coordinator",
        folder.string(), part_name);
  }
  std::vector<wire::PartRecord> all;
  wire::PartRecord record;
  while (read_record(in, record)) all.push_back(record);
  if (all.empty() || !all.front().has_beginning()) {
    throw usage_error("{}: this file does not contain an agent's partial results",
                      (folder / part_name).string());
  }
  return all;
}

}  // namespace lockmark::agents
