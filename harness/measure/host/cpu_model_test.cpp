#include "harness/measure/host/cpu_model.hpp"

#include <gtest/gtest.h>

namespace lockmark::run {
namespace {

std::string arm_cpuinfo(const std::string& implementer, const std::string& part) {
  return "processor\t: 0\nBogoMIPS\t: 243.75\nCPU implementer\t: " + implementer +
         "\nCPU architecture: 8\nCPU variant\t: 0x3\nCPU part\t: " + part + "\nCPU revision\t: 1\n";
}

TEST(cpu_model, is_the_model_name_on_x86) {
  EXPECT_EQ(cpu_model_in("processor\t: 0\nmodel\t\t: 1\nmodel name\t: AMD EPYC 7B13\n"),
            "AMD EPYC 7B13");
}

TEST(cpu_model, is_derived_from_the_part_number_on_arm64) {
  EXPECT_EQ(cpu_model_in(arm_cpuinfo("0x41", "0xd0c")), "Arm Neoverse-N1");
  EXPECT_EQ(cpu_model_in("model name\t: ARMv8 Processor rev 1\n" + arm_cpuinfo("0x41", "0xd40")),
            "Arm Neoverse-V1");
}

TEST(cpu_model, tells_unlisted_arm64_processors_apart) {
  EXPECT_EQ(cpu_model_in(arm_cpuinfo("0x61", "0x000")), "Apple arm64, part 0x000");
  EXPECT_EQ(cpu_model_in(arm_cpuinfo("0x6d", "0xd49")), "Microsoft arm64, part 0xd49");
  EXPECT_EQ(cpu_model_in(arm_cpuinfo("0x70", "0x663")), "arm64 implementer 0x70, part 0x663");
}

TEST(cpu_model, is_empty_if_it_is_not_reported) {
  EXPECT_EQ(cpu_model_in(""), "");
  EXPECT_EQ(cpu_model_in("model name\t:\n"), "");
}

}  // namespace
}  // namespace lockmark::run
