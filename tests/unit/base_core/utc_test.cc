#include "base/core/utc.h"

#include <gtest/gtest.h>

namespace conclave {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(Utc, times_are_written_as_go_writes_them) {
  EXPECT_EQ(format_utc({}), "1970-01-01T00:00:00Z");
  EXPECT_EQ(format_utc(seconds(951'868'799)), "2000-02-29T23:59:59Z");
  EXPECT_EQ(format_utc(seconds(1'766'031'946) + Nanos(523'429'720)),
            "2025-12-18T04:25:46.52342972Z");
}

TEST(Utc, times_are_parsed_with_any_offset) {
  for (const Nanos time : {Nanos(1), Nanos(seconds(951'868'799)) + milliseconds(20)}) {
    EXPECT_EQ(parse_utc(format_utc(time)), time);
  }
  EXPECT_EQ(parse_utc("1970-01-01T01:30:00+01:30"), Nanos{});
  EXPECT_EQ(parse_utc("1969-12-31T23:00:00-01:00"), Nanos{});
}

TEST(Utc, other_input_is_rejected) {
  for (const char* text :
       {"", "nonsense", "2026-03-01", "2026-13-01T00:00:00Z", "2026-02-30T00:00:00Z",
        "2026-03-01T00:00:00", "2026-03-01T00:00:00.Z", "2026-03-01T00:00:00Zx",
        "0001-01-01T00:00:00Z", "9999-01-01T00:00:00Z"}) {
    EXPECT_FALSE(parse_utc(text)) << text;
  }
}

}  // namespace
}  // namespace conclave
