// The same two requests, as common tools export them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/job/trace/testing/read_text.hpp"

namespace lockmark::trace {
namespace {

constexpr const char* exported_requests = "0 a 30000;50 b 20000;";

TEST(trace_exports, opentelemetry_spans) {
  const std::string lines =
      R"({"name":"lock.acquire","start_time":"2026-03-01T09:30:00.000Z",)"
      R"("end_time":"2026-03-01T09:30:00.030Z","attributes":{"lock.key":"a"}})"
      "\n"
      R"({"name":"lock.acquire","start_time":"2026-03-01T09:30:00.050Z",)"
      R"("end_time":"2026-03-01T09:30:00.070Z","attributes":{"lock.key":"b"}})";
  EXPECT_EQ(rows_in(lines), exported_requests);
  EXPECT_THAT(description_of(lines),
              testing::AllOf(testing::HasSubstr(R"(attributes."lock.key")"),
                             testing::HasSubstr("end_time minus start_time")));
}

TEST(trace_exports, otlp) {
  EXPECT_EQ(rows_in(R"({"resourceSpans":[{
    "resource":{"attributes":[{"key":"service.name","value":{"stringValue":"shop"}}]},
    "scopeSpans":[{"scope":{"name":"locks"},"spans":[
      {"spanId":"1","name":"lock","events":[{"timeUnixNano":"1772357400010000000","name":"x"}],
       "startTimeUnixNano":"1772357400000000000","endTimeUnixNano":"1772357400030000000",
       "attributes":[{"key":"lock.key","value":{"stringValue":"a"}}]},
      {"spanId":"2","name":"SELECT",
       "startTimeUnixNano":"1772357400010000000","endTimeUnixNano":"1772357400020000000"},
      {"spanId":"3","name":"lock",
       "startTimeUnixNano":"1772357400050000000","endTimeUnixNano":"1772357400070000000",
       "attributes":[{"value":{"stringValue":"b"},"key":"lock.key"}]}]}]}]})"),
            exported_requests);
}

TEST(trace_exports, jaeger_and_zipkin) {
  EXPECT_EQ(rows_as_suggested(R"({"data":[{"traceID":"f","spans":[
      {"operationName":"lock","startTime":1772357400000000,"duration":30000,
       "tags":[{"key":"lock.key","type":"string","value":"a"}]},
      {"operationName":"lock","startTime":1772357400050000,"duration":20000,
       "tags":[{"key":"lock.key","type":"string","value":"b"}]}],
      "processes":{"p1":{"serviceName":"shop"}}}],"total":0})"),
            exported_requests);
  EXPECT_EQ(rows_as_suggested(R"([
      [{"id":"1","name":"x","timestamp":1772357400000000,"duration":30000,"tags":{"lock.key":"a"}}],
      [{"id":"2","name":"x","timestamp":1772357400050000,"duration":20000,"tags":{"lock.key":"b"}}]
      ])"),
            exported_requests);
}

TEST(trace_exports, jmeter) {
  const std::string text =
      "timeStamp,elapsed,label,responseCode,threadName,success,bytes,URL,Latency,IdleTime\n"
      "1772357400000,30,a,200,Orders 1-1,true,26,http://shop.test/a,25,0\n"
      "1772357400050,20,b,200,Orders 1-2,true,27,http://shop.test/b,15,0\n";
  EXPECT_EQ(suggestion_for(text), "time=timeStamp:ms,key=label,hold=elapsed:ms");
  EXPECT_EQ(rows_as_suggested(text), exported_requests);
}

TEST(trace_exports, k6) {
  EXPECT_EQ(rows_as_suggested("metric_name,timestamp,metric_value,method,name,status\n"
                              "http_reqs,1772357400000,1.000000,GET,a,200\n"
                              "http_req_duration,1772357400000,30.000000,GET,a,200\n"
                              "http_reqs,1772357400050,1.000000,GET,b,200\n"
                              "http_req_duration,1772357400050,20.000000,GET,b,200\n"),
            exported_requests);
  std::string lines = R"({"type":"Metric","data":{"name":"http_reqs"},"metric":"http_reqs"})";
  const auto add = [&](const char* metric, const char* second, int value, const char* name) {
    lines += fmt::format(
        "\n"
        R"({{"metric":"{}","type":"Point","data":{{"time":"2026-03-01T10:30:{}+01:00",)"
        R"("value":{},"tags":{{"method":"GET","name":"{}"}}}}}})",
        metric, second, value, name);
  };
  add("http_reqs", "00", 1, "a");
  add("http_req_duration", "00", 30, "a");
  add("http_req_duration", "00.05", 20, "b");
  EXPECT_EQ(rows_as_suggested(lines), exported_requests);
}

TEST(trace_exports, log_search_tools) {
  EXPECT_EQ(rows_as_suggested("Date,Service,Resource,Duration,@lock.key\n"
                              "2026-03-01T09:30:00.050Z,shop,POST /pay,20000000,b\n"
                              "2026-03-01T09:30:00.000Z,shop,POST /buy,30000000,a\n"),
            exported_requests);
  EXPECT_EQ(
      rows_in("\"@timestamp\",\"_id\",\"lock.key\",\"lock.hold_ms\"\n"
              "\"Mar 1, 2026 @ 09:30:00.050\",x1,b,20\n\"Mar 1, 2026 @ 09:30:00.000\",x2,a,30\n"),
      exported_requests);
  EXPECT_EQ(rows_in(R"({"took":3,"hits":{"total":{"value":2},"hits":[
      {"_id":"1","_source":{"@timestamp":"1772357400000","lock":{"key":"a"},"hold_ms":30}},
      {"_id":"2","_source":{"@timestamp":"1772357400050","lock":{"key":"b"},"hold_ms":20}}]}})"),
            exported_requests);
  EXPECT_EQ(rows_in(R"({"result":{"_time":"2026-03-01T09:30:00.050+0000","key":"b","hold_ms":"20"}}
{"result":{"_time":"2026-03-01T09:30:00.000+0000","key":"a","hold_ms":"30"}})"),
            exported_requests);
}

TEST(trace_exports, database_clients) {
  EXPECT_EQ(rows_in("           time            | key |    hold\n"
                    "---------------------------+-----+-------------\n"
                    " 2026-03-01 09:30:00+00    | a   | 00:00:00.03\n"
                    " 2026-03-01 09:30:00.05+00 | b   | 00:00:00.02\n(2 rows)\n"),
            exported_requests);
  EXPECT_EQ(rows_in("+------+-----+---------+\n| time | key | hold_ms |\n+------+-----+---------+\n"
                    "| 0    | a   |      30 |\n| 0.05 | b   |      20 |\n+------+-----+---------+\n"
                    "2 rows in set (0.00 sec)\n"),
            exported_requests);
}

TEST(trace_exports, a_text_log_is_refused) {
  EXPECT_THAT(rows_in("2026-03-01 09:30:00,123 INFO acquired lock a\n"
                      "2026-03-01 09:30:00,153 INFO released lock a\n"),
              testing::HasSubstr("t:1: found no key column"));
}

}  // namespace
}  // namespace lockmark::trace
