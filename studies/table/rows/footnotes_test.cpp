#include "studies/table/rows/footnotes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::report {
namespace {

using testing::ElementsAre;

TEST(footnotes, that_differ_only_in_numbers_are_printed_once) {
  footnotes notes(language::english);
  EXPECT_EQ(notes.mark({restored_message("steal", {"9.5", "2"}), "refused 1"}), " [1,2]");
  EXPECT_EQ(notes.mark({"refused 2", restored_message("steal", {"12.0", "2"})}), " [1,3]");
  EXPECT_EQ(notes.mark({restored_message("steal", {"3.1", "2"})}), " [1]");
  EXPECT_EQ(notes.mark({}), "");
  EXPECT_THAT(notes.all(), ElementsAre("the hypervisor took 3.1–12.0 % of the CPU time (limit 2 %)",
                                       "refused 1", "refused 2"));
}

TEST(footnotes, read_separators_and_keep_a_count_with_its_total) {
  footnotes notes(language::english);
  EXPECT_EQ(
      notes.mark({restored_message("dropped", {"1,200"}), restored_message("dropped", {"900"})}),
      " [1]");
  EXPECT_THAT(notes.all(), ElementsAre(testing::HasSubstr(" 900–1,200 ")));
  EXPECT_EQ(notes.mark({restored_message("hung_clients", {"2", "2"}),
                        restored_message("hung_clients", {"9", "9"})}),
            " [2,3]");
}

}  // namespace
}  // namespace lockmark::report
