// Shows a verdict in each format. No other code chooses the color of a result or its JUnit element.
#pragma once

#include <string>
#include <vector>

#include "harness/analysis/verdict/verdict.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/test_case.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::report {

tone tone_of(const verdicts::verdict& v);

// The color of a statement about the lock alone. "held" is green only in a green result.
tone tone_of_lock(const verdicts::verdict& v);

// Sets the outcome and the type of the case, and lists the limits among its properties. The message
// is `message`, or else the verdict's reason.
void set_result(test_case& c, const verdicts::verdict& v, const std::string& message = "");

// For something that does not apply, and so has no obligations.
void set_not_applicable(test_case& c, std::string type, std::string message);

// A sentence for each limit.
std::vector<std::string> limit_lines(const verdicts::verdict& v);

// An object gets the member `conclusion`, and each element of an array gets `command_grade`.
std::string json_document(nlohmann::ordered_json content, const verdicts::verdict& v);

// Appends the columns `command_grade` and `limits`.
// The comma-separated `first_columns` come first, in that order. The others keep their order.
std::string csv_document(record columns, std::vector<record> records, const verdicts::verdict& v,
                         std::string_view first_columns = {});

}  // namespace lockmark::report
