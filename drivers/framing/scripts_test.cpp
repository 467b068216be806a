// Runs the sample conversations whole, in random chunks and with random damage.
#include "drivers/framing/testing/scripts.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

#include "drivers/framing/testing/checked_framer.hpp"

namespace lockmark::framing::testing {

// GoogleTest finds this by argument-dependent lookup.
static void PrintTo(const script& sample, std::ostream* out) {
  *out << sample.name;
}

namespace {

std::vector<script> all_scripts() {
  std::vector<script> all;
  for (const auto& some : {redis_scripts(), zookeeper_scripts(), mysql_scripts(),
                           postgres_scripts(), etcd_scripts()}) {
    all.insert(all.end(), some.begin(), some.end());
  }
  return all;
}

// In the format of `turn::trace`. The hash in a name is replaced by "######".
std::string trace_of(const std::vector<wire_message>& messages) {
  std::vector<std::string> lines;
  for (const wire_message& m : messages) {
    std::string name = m.name;
    if (name.find(' ') != std::string::npos && !name.starts_with("EVALSHA")) {
      name.replace(name.size() - 6, 6, "######");
    }
    switch (m.role) {
      case wire_role::request:
        lines.push_back(fmt::format("> {} {} | {}", m.exchange, name, m.text));
        break;
      case wire_role::reply: lines.push_back(fmt::format("< {} {}", m.exchange, m.text)); break;
      case wire_role::push: lines.push_back("! " + m.text); break;
      case wire_role::background: break;
    }
    if (m.session_timeout) {
      lines.push_back(
          fmt::format("session {} ms", *m.session_timeout / std::chrono::milliseconds{1}));
    }
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

// Every field of every message, when each chunk has at most `longest` bytes (0 for whole turns).
std::vector<std::string> replay(const script& sample, std::size_t longest, std::mt19937& random) {
  checked_framer framer{sample.scheme};
  std::vector<std::string> messages;
  for (const turn& next : sample.turns) {
    if (next.failed_exchange != 0)
      messages.push_back(framer.fail(next.failed_exchange, next.error).value_or(""));
    for (std::size_t at = 0, size = 0; at < next.bytes.size(); at += size) {
      size = longest == 0 ? next.bytes.size() : 1 + random() % longest;
      for (const wire_message& m : framer.feed(next.from_client, next.bytes.substr(at, size))) {
        messages.push_back(fmt::format("{} {} {} {} {}", static_cast<int>(m.role), m.exchange,
                                       m.name, m.text, m.bytes));
      }
    }
  }
  return messages;
}

void damage(std::string& bytes, std::mt19937& random) {
  if (bytes.empty()) return;
  const std::size_t at = random() % bytes.size();
  switch (random() % 4) {
    case 0: bytes[at] = static_cast<char>(random()); break;
    case 1: bytes.erase(at, 1 + random() % 4); break;
    case 2: bytes += bytes.substr(at); break;
    default:
      for (std::size_t i = at; i < bytes.size(); ++i) bytes[i] = static_cast<char>(random());
  }
}

class FramingScript : public ::testing::TestWithParam<script> {};

TEST_P(FramingScript, ProducesTheExpectedTraceAndKeepsNothingBack) {
  checked_framer framer{GetParam().scheme};
  for (const turn& next : GetParam().turns) {
    const std::vector<wire_message> messages = framer.feed(next.from_client, next.bytes);
    const std::string trace = trace_of(messages);
    std::string passed = framer.fail(next.failed_exchange, next.error).value_or("");
    for (const wire_message& message : messages) passed += message.bytes;
    EXPECT_EQ(passed, next.passed.value_or(next.bytes)) << next.trace;
    EXPECT_EQ(trace, next.trace);
    EXPECT_EQ(trace.find(password), std::string::npos);
    EXPECT_EQ(framer.kept_back(), 0U) << next.trace;
  }
}

TEST_P(FramingScript, GivesTheSameMessagesForAnyChunking) {
  std::mt19937 random{1};
  const std::vector<std::string> whole = replay(GetParam(), 0, random);
  for (std::size_t longest = 1; longest <= 40; ++longest) {
    ASSERT_EQ(replay(GetParam(), longest, random), whole) << longest;
  }
}

TEST_P(FramingScript, KeepsItsContractForDamagedInput) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random{seed};
    script sample = GetParam();
    for (unsigned i = 0; i <= seed % 3; ++i) {
      damage(sample.turns[random() % sample.turns.size()].bytes, random);
    }
    if (seed % 10 == 0) std::shuffle(sample.turns.begin(), sample.turns.end(), random);
    ASSERT_NO_THROW(replay(sample, 64, random)) << "seed " << seed;
  }
}

TEST_P(FramingScript, KeepsItsContractForRandomErrorsAndExpiryRequests) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random{seed};
    checked_framer framer{GetParam().scheme};
    for (const turn& next : GetParam().turns) {
      for (const wire_message& m : framer.feed(next.from_client, next.bytes)) {
        if (m.role == wire_role::request) framer.fail(m.exchange, random() % 8);
      }
      if (random() % 4 == 0) framer.request_expiries();
    }
  }
}

INSTANTIATE_TEST_SUITE_P(All, FramingScript, ::testing::ValuesIn(all_scripts()),
                         [](const auto& test) { return test.param.name; });

}  // namespace
}  // namespace lockmark::framing::testing
