// The limits on files that are sent to agents, and how an agent stores them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/engine/agents/assignment_writer.hpp"
#include "harness/engine/agents/file_store.hpp"

namespace lockmark::agents {
namespace {

using std::filesystem::path;
using std::filesystem::perms;
using testing::HasSubstr;
using testing::ThrowsMessage;

wire::Attachment listing_of(const std::string& name, std::uint64_t size) {
  wire::Attachment listing;
  listing.set_version("1");
  listing.add_files()->set_name(name);
  listing.mutable_files(0)->set_size(size);
  return listing;
}

class sent_files : public testing::Test {
 protected:
  void write(const std::string& name, const std::string& text = "") {
    std::filesystem::create_directories((folder_ / name).parent_path());
    std::ofstream(folder_ / name) << text;
  }
  file_set set_of(const std::vector<std::string>& names) const {
    file_set set{.purpose = "the adapter", .files = {}, .max_bytes = max_adapter_bytes};
    set.files.reserve(names.size());
    for (const std::string& name : names) set.files.push_back({folder_ / name, name});
    return set;
  }
  // Each file contains "abc".
  path receive(const wire::Attachment& listing) {
    return store_.receive(listing, [&](const file_store::chunk_sink& sink) {
      ++downloads_;
      for (std::uint32_t i = 0; std::cmp_less(i, listing.files_size()); ++i) sink(i, "abc");
    });
  }

  file_store store_;
  const path folder_ = store_.new_folder();
  int downloads_ = 0;
};

TEST_F(sent_files, limits_on_count_and_size_are_enforced) {
  write("lock.py");
  const std::vector<std::string> too_many(max_files_in_set + 1, "lock.py");
  EXPECT_THAT([&] { list_files(set_of(too_many)); },
              ThrowsMessage<usage_error>(HasSubstr("more than 1000 files")));
  write("big.jar");
  std::filesystem::resize_file(folder_ / "big.jar", max_adapter_bytes + 1);
  EXPECT_THAT([&] { list_files(set_of({"big.jar"})); },
              ThrowsMessage<usage_error>(HasSubstr("limit of 256 MiB")));
}

TEST_F(sent_files, each_version_is_downloaded_once) {
  write("lock.py", "abc");
  const file_set set = set_of({"lock.py"});
  const path first = receive(list_files(set));
  EXPECT_EQ(receive(list_files(set)), first);
  EXPECT_EQ(downloads_, 1);
  write("edited", "xyz");
  std::filesystem::rename(folder_ / "edited", folder_ / "lock.py");
  EXPECT_NE(receive(list_files(set)), first);
}

TEST(file_store, files_are_private_and_removed_at_the_end) {
  path file;
  {
    file_store store;
    wire::Attachment listing = listing_of("a/key.pem", 3);
    listing.add_files()->set_name("run");
    listing.mutable_files(1)->set_executable(true);
    file = store.receive(listing, [](const file_store::chunk_sink& sink) { sink(0, "abc"); });
    const path folder = file.parent_path().parent_path();
    EXPECT_EQ(readable_text(file), "abc");
    EXPECT_EQ(status(file).permissions(), perms::owner_read | perms::owner_write);
    for (const path& each : {folder / "run", folder / "a", folder, folder.parent_path()}) {
      EXPECT_EQ(status(each).permissions(), perms::owner_all) << each;
    }
  }
  EXPECT_FALSE(exists(file.parent_path().parent_path().parent_path()));
}

TEST_F(sent_files, an_agent_rejects_unsafe_names_and_wrong_sizes) {
  for (const std::string& name :
       std::vector<std::string>{"../x", "a/../../x", "", "a//b", ".", (folder_ / "x").string()}) {
    const wire::Attachment listing = listing_of(name, 3);
    EXPECT_THAT([&] { receive(listing); },
                ThrowsMessage<std::runtime_error>(HasSubstr("not a relative path")));
  }
  EXPECT_EQ(downloads_, 0);
  for (const std::uint64_t size : {std::uint64_t{2}, std::uint64_t{4}, max_trace_bytes + 1}) {
    const wire::Attachment listing = listing_of("a", size);
    EXPECT_THROW(receive(listing), std::runtime_error);
  }
}

TEST(run_inputs, safe_names_stay_inside_their_folder) {
  const std::vector<std::string> pieces{"a", "b.c", ".", "..", "/", "//", "\n", " ", "\xff"};
  std::mt19937 random(7);
  for (int round = 0; round < 5'000; ++round) {
    std::string text;
    for (auto n = random() % 12; n > 0; --n) text += pieces[random() % pieces.size()];
    if (!is_safe_name(text)) continue;
    ASSERT_EQ((path("/a") / text).lexically_normal().string(), "/a/" + text);
  }
}

}  // namespace
}  // namespace lockmark::agents
