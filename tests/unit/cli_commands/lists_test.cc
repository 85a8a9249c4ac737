#include <gtest/gtest.h>

#include <string>

#include "cli/commands/columns.h"
#include "tests/unit/cli_commands/shell.h"

namespace conclave::cli {
namespace {

class Lists : public Shell {
 protected:
  void answer_members(const std::string& raft) {
    answer_once(200, R"([{"Name":"a","Status":1,"Tags":{"id":"1"}},
                         {"Name":"b","Status":4,"Tags":{"id":"2"}}])");
    answer_once(200, raft);
  }
};

TEST_F(Lists, colour_marks_only_states_and_takes_no_room) {
  EXPECT_EQ(align_columns({{"Health", "Name"}, {"critical", "failed"}, {"\x1b", "b"}}, {}, true),
            "\x1b[1mHealth\x1b[0m    \x1b[1mName\x1b[0m\n"
            "\x1b[31mcritical\x1b[0m  failed\n"
            "\\x1b      b\n");
}

TEST_F(Lists, tags_stay_aligned_after_a_name_that_is_not_ascii) {
  answer(200, R"({"a":["y","x"],"b":[],"ü":["z"]})");
  EXPECT_EQ(run({"catalog", "services", "-tags"}), 0);
  EXPECT_EQ(out(), "a       x,y\nb\nü       z\n");
}

TEST_F(Lists, an_instance_has_the_checks_of_its_node_but_not_of_its_neighbours) {
  answer(200, R"([{"Node":"n","Address":"10.0.0.1","Services":[
      {"ID":"w2","Service":"web","Address":"::1","Ports":[{"Name":"a","Port":81,"Default":true}]},
      {"ID":"w1","Service":"web","Port":80}, {"ID":"d","Service":"db","SocketPath":"/run/d"}],
    "Checks":[{"CheckID":"disk","Status":"warning"}, {"CheckID":"ok","Status":"passing"},
      {"Name":"HTTP","ServiceID":"w1","Status":"critical","Output":"not\n  ready\n"},
      {"CheckID":"_service_maintenance:w2","Name":"Off","ServiceID":"w2","Status":"critical",
       "Notes":"deploy"}]}])");
  EXPECT_EQ(run({"services", "list"}), 0);
  EXPECT_EQ(out(),
            "Service  ID  Address   Port  Node  Health       Reason\n"
            "db       d   /run/d    -     n     warning      disk\n"
            "web      w1  10.0.0.1  80    n     critical     HTTP: not ready; disk\n"
            "web      w2  ::1       81    n     maintenance  Off: deploy; disk\n");
  EXPECT_EQ(err(), "");
}

TEST_F(Lists, only_the_table_shortens_a_reason) {
  const std::string page(4000, 'x');
  answer(200, R"([{"Checks":[{"Name":"HTTP","Status":"critical","Output":"500 )" + page + "\"}]}]");
  EXPECT_EQ(run({"services", "list", "web"}), 0);
  EXPECT_TRUE(out().ends_with("HTTP: 500...\n")) << out();
  EXPECT_EQ(run({"services", "list", "-format=json", "web"}), 0);
  EXPECT_TRUE(out().contains(page));
}

TEST_F(Lists, members_finds_a_release_by_the_id_of_its_node) {
  answer_members(R"({"Servers":[{"Leader":true,"Voter":true}]})");
  answer(200, R"({"Nodes":[{"ID":"1","Version":"0.4.0"},{"ID":"3","Name":"b","Version":"9"}]})");
  EXPECT_EQ(run({"members"}), 0);
  EXPECT_TRUE(out().contains("<default>  0.4.0\nb ")) << out();
  EXPECT_TRUE(out().ends_with("<default>  -\n")) << out();
}

TEST_F(Lists, members_does_not_wait_for_a_leader) {
  is_screen_ = true;
  answer_members(R"({"Servers":[{"Voter":true}]})");
  EXPECT_EQ(run({"members"}), 0);
  EXPECT_EQ(all_asked_.size(), 2u);
  EXPECT_EQ(err(), "Note: releases are not shown: there is no leader\n");
}

TEST_F(Lists, the_json_of_the_keyring_has_no_line_of_progress) {
  answer(200, R"([{"Datacenter":"dc1","Keys":{"a==":2}}])");
  EXPECT_EQ(run({"keyring", "-list", "-format=json"}), 0);
  EXPECT_TRUE(out().starts_with("[{") && out().contains(R"("Keys":{"a==":2})")) << out();
}

TEST_F(Lists, asking_for_json_changes_nothing) {
  EXPECT_EQ(run({"once", "-format=json", "-forget", "job"}), 125);
  EXPECT_EQ(run({"keyring", "-format=json", "-rotate"}), 1);
  EXPECT_TRUE(all_asked_.empty());
}

TEST_F(Lists, no_command_takes_format_for_a_destructive_flag) {
  for (const Command& command : declared_commands()) {
    const auto flags = parse_flags(command.flags, {"-format=json"});
    EXPECT_TRUE(flags || !flags.error().message.contains("did you mean")) << command.name;
  }
  EXPECT_EQ(run({"operator", "history", "-forgte"}), 1);
  EXPECT_TRUE(err().contains("did you mean -forget?"));
}

}  // namespace
}  // namespace conclave::cli
