#include "cli/peer_files/formats.h"
#include "cli/agent/config/foreign_files.h"
#include "tests/unit/cli_convert/converted.h"

namespace conclave::cli::convert::formats_test {
namespace {

using namespace std::string_literals;

std::string shown(const Result<std::vector<Setting>>& settings) {
  if (!settings) return settings.error().message;
  std::string text;
  for (const Setting& setting : *settings) text += setting.name + "=" + setting.value + "|";
  return text;
}

TEST(ConvertFormats, encodings_and_line_ends_give_the_same_text) {
  for (const std::string& bytes : {"a\n\xc3\xa9"s,
                                   "\xef\xbb\xbf"
                                   "a\r\n\xc3\xa9"s,
                                   "a\r\xe9"s, "a\r\r\n\xc3\xa9\x1a"s,
                                   "\xff\xfe"
                                   "a\0\n\0\xe9\0"s,
                                   "\xfe\xff\0a\0\n\0\xe9"s, "a\0\r\0\n\0\xe9\0"s}) {
    EXPECT_EQ(read_text(reader_of({{"f", bytes}}), "f"), "a\n\xc3\xa9");
  }
}

TEST(ConvertFormats, properties_are_read_as_java_does) {
  const std::pair<std::string, std::string> rows[] = {
      {"# c \\\n! c\n\n  a = 1 \t\nb:2\nc 3\nd=", "a=1|b=2|c=3|d=|"},
      {"a=1,\\\n   2\\\\\nb=\\u0041\\:\\t.", "a=1,2\\|b=A:\t.|"},
      {"a\\=b=c=d", "a=b=c=d|"},
      {"a=1\\\n2\nclientPo", "f:3: expected NAME=VALUE: the line is cut off or damaged"},
      {"\na=\\u12", "f:2: \\u needs four hexadecimal digits"},
      {"a\xc2\xa0=1", "f:1: the name contains U+00A0 (a no-break space: type a plain one)"},
  };
  for (const auto& [text, expected] : rows) EXPECT_EQ(shown(parse_properties(text, "f")), expected);
}

TEST(ConvertFormats, environment_files_are_read_as_systemd_and_shells_do) {
  const std::pair<std::string, std::string> rows[] = {
      {"#[Member]\n; c\n\nA=1 \nexport B=\"x y\" # c\nC='\\\"'\nD=", "A=1|B=x y|C=\\\"|D=|"},
      {"A=\"a,\\\nb\\\"\"\nB=c\\\nd#e", "A=a,b\"|B=cd#e|"},
      {"A=1\nB", "f:2: expected NAME=VALUE"},
      {"A=\"1\nETCD_B=\"2\"\nETCD_C=3\"", "f:1: a quote is not closed"},
  };
  for (const auto& [text, expected] : rows)
    EXPECT_EQ(shown(parse_environment_file(text, "f")), expected);
}

TEST(ConvertFormats, jaas_has_comments_and_escapes) {
  const auto modules = parse_jaas(
      "// c\nS /* c\n */ { A REQUIRED a=\"\\101\\t//\" b = 'x' // c\n c=true; B optional; };", "f");
  ASSERT_TRUE(modules) << modules.error().message;
  ASSERT_EQ(modules->size(), 2);
  EXPECT_EQ(shown(modules->front().options), "a=A\t//|b=x|c=true|");
  EXPECT_EQ(modules->front().options[2].label, "f:4: c");
}

TEST(ConvertFormats, errors_in_jaas_name_the_line_and_no_password) {
  const std::pair<std::string, std::string> rows[] = {
      {"S {\nA required\nu=\"hush\n};", "f:3: a quote is not closed"},
      {"S {\nA required u=hush hush;", "f:2: expected = after the name of an option"},
      {"S {\nA required u=\"hush\"\n};", "f:3: expected an option, or ; after the last one"},
      {"S { A needed; };", "f:1: expected required, requisite, sufficient or optional"},
      {"S { A required;\n}", "f:2: expected ; after }, but the file ends"},
      {"S { /* A", "f:1: a comment is not closed"},
  };
  for (const auto& [text, error] : rows) EXPECT_EQ(error_of(parse_jaas(text, "f")), error);
}

TEST(ConvertFormats, any_path_survives_as_a_value) {
  const std::string path = "/a \"b\" \\ ${c} <d>\n\xc3\xa9";
  EXPECT_EQ(validated({"pid_file = " + hcl_text(path)})->pid_file, path);
}

TEST(ConvertFormats, a_file_of_another_program_names_its_converter) {
  const std::pair<std::string, std::string> rows[] = {
      {"tickTime=2000", "`conclave convert zookeeper f`"},
      {"Server { a.DigestLoginModule required; };", "-jaas f`"},
      {"listen-client-urls: x", "`conclave convert etcd f`"},
      {"ETCD_NAME=a", "-env-file f`"},
  };
  for (const auto& [text, advice] : rows)
    EXPECT_PRED_FORMAT2(testing::IsSubstring, advice, advice_for_foreign_file("f", text));
  EXPECT_EQ(advice_for_foreign_file("f", "data_dir = 1"), "");
  EXPECT_EQ(advice_for_foreign_file("f.hcl", "# was tickTime"), "");
}

}  // namespace
}  // namespace conclave::cli::convert::formats_test
