// Runs as JUnit XML, which every CI service reads: a test suite per scenario, a test case per lock
// and topology.
//
// verdict_view.hpp chooses the element of each case.
//
// Provenance is in <properties>: of the suite where all its cases agree, else of the case.
#pragma once

#include <string>
#include <vector>

#include "harness/output/rows/row.hpp"
#include "harness/output/test_case.hpp"

namespace lockmark::report {

// Throws usage_error if run.json is incomplete.
test_case test_case_of(const recorded_run& run);

// Sets the row's headline metrics as properties.
void set_headline(const row& r, test_case& c);

// A run that was requested but could not be measured.
test_case unmeasured(std::string scenario, std::string name, const std::string& why,
                     verdicts::kind of = verdicts::kind::completed);

// Well-formed whatever the names contain. Suites in the order of their first case. Cases of
// different clients that share a name get the paths of those clients. Names that still
// repeat within a suite are numbered.
std::string junit_xml(const std::vector<test_case>& cases);

}  // namespace lockmark::report
