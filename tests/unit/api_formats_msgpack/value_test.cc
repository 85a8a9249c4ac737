#include <gtest/gtest.h>

#include <limits>
#include <string>
#include <vector>

#include "api/formats/msgpack/value.h"

namespace conclave::api::value_test {
namespace {

using namespace std::literals;

template <class T>
std::string written(const T& value) {
  std::string out;
  append_msgpack(out, value);
  return out;
}

TEST(MsgpackValue, integers_take_the_shortest_form) {
  const std::vector<std::pair<std::int64_t, std::string>> cases = {
      {0, "\x00"s},
      {127, "\x7f"s},
      {128, "\xcc\x80"s},
      {256, "\xcd\x01\x00"s},
      {65536, "\xce\x00\x01\x00\x00"s},
      {std::int64_t{1} << 32, "\xcf\x00\x00\x00\x01\x00\x00\x00\x00"s},
      {-1, "\xff"s},
      {-32, "\xe0"s},
      {-33, "\xd0\xdf"s},
      {-129, "\xd1\xff\x7f"s},
      {-32769, "\xd2\xff\xff\x7f\xff"s},
      {std::numeric_limits<std::int64_t>::min(), "\xd3\x80\x00\x00\x00\x00\x00\x00\x00"s},
  };
  for (const auto& [value, bytes] : cases) {
    EXPECT_EQ(written(value), bytes) << value;
    MsgpackReader reader(bytes);
    const auto head = reader.head();
    ASSERT_TRUE(head.has_value()) << value;
    EXPECT_EQ(head->kind, MsgpackKind::integer);
    EXPECT_EQ(head->is_negative, value < 0);
    EXPECT_EQ(static_cast<std::int64_t>(head->number), value);
    EXPECT_TRUE(reader.rest().empty());
  }
}

TEST(MsgpackValue, strings_use_the_old_spec_formats) {
  EXPECT_EQ(written("abc"sv),
            "\xa3"
            "abc");
  EXPECT_EQ(written(std::string_view(std::string(32, 'x'))),
            "\xda\x00\x20"s + std::string(32, 'x'));
  EXPECT_EQ(written(std::string_view(std::string(65536, 'x'))).substr(0, 5),
            "\xdb\x00\x01\x00\x00"s);
}

TEST(MsgpackValue, strings_and_bytes_of_both_specs_are_read) {
  for (const std::string& head : {"\xa2"s, "\xd9\x02"s, "\xda\x00\x02"s, "\xdb\x00\x00\x00\x02"s,
                                  "\xc4\x02"s, "\xc5\x00\x02"s, "\xc6\x00\x00\x00\x02"s}) {
    const std::string bytes = head + "ok";
    MsgpackReader reader(bytes);
    const auto found = reader.head();
    ASSERT_TRUE(found.has_value());
    EXPECT_EQ(found->kind, MsgpackKind::bytes);
    EXPECT_EQ(reader.take(found->number), "ok");
  }
}

/// A map of {"a": [1, -1, nil, 1.5, true], "b": an extension, "c": bytes}.
const std::string nested =
    "\x83\xa1"
    "a\x95\x01\xff\xc0\xcb\x3f\xf8\x00\x00\x00\x00\x00\x00\xc3"
    "\xa1"
    "b\xd4\x05\x01\xa1"
    "c\xc4\x03xyz"s;

TEST(MsgpackValue, end_of_a_value_is_found_with_any_chunking) {
  for (std::size_t piece = 1; piece <= nested.size(); ++piece) {
    const std::string bytes = nested + "more";
    MsgpackScanner scanner;
    std::size_t taken = 0;
    for (std::size_t at = 0; at < bytes.size() && !scanner.is_whole(); at += piece) {
      taken += scanner.take(std::string_view(bytes).substr(at, piece)).value();
    }
    EXPECT_EQ(taken, nested.size()) << piece;
  }
}

TEST(MsgpackValue, truncated_or_invalid_value_is_not_skipped) {
  for (std::size_t size = 0; size < nested.size(); ++size) {
    EXPECT_FALSE(MsgpackReader(std::string_view(nested).substr(0, size)).skip()) << size;
  }
  EXPECT_TRUE(MsgpackReader(nested).skip());
  EXPECT_FALSE(MsgpackReader("\xc1").skip());
  EXPECT_FALSE(MsgpackScanner().take("\xc1").has_value());
  // A header that announces four billion elements must be cheap to reject.
  EXPECT_FALSE(MsgpackReader("\xdd\xff\xff\xff\xff").skip());
}

}  // namespace
}  // namespace conclave::api::value_test
