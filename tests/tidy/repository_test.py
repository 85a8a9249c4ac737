"""Every rule, held against this repository. One test per rule, so that a failure has its name."""

import os
import unittest

import checked_types
import joined_names
import layers
import references
import seam
import shared_support
import stray
import text_rules
from tree import Tree

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))


# The tests of the rules are about files that do not exist.
IMAGINARY = ("tests/tidy/rules_test.py",)


def read(name):
    with open(os.path.join(HERE, name), encoding="utf-8") as file:
        return file.read()


class Repository(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = Tree(ROOT)
        cls.layers = layers.Layers(read("layers.txt"))

    def expect_none(self, problems):
        problems = list(problems)
        if problems:
            self.fail("\n" + "\n".join(problems))

    def test_the_include_table_is_acyclic(self):
        self.expect_none(layers.acyclic(self.layers))

    def test_the_include_table_names_every_folder(self):
        self.expect_none(layers.table_is_complete(self.tree, self.layers))

    def test_includes_follow_the_table(self):
        self.expect_none(layers.includes(self.tree, self.layers))

    def test_pure_folders_are_pure(self):
        self.expect_none(layers.purity(self.tree, self.layers))

    def test_cmake_agrees_with_the_table(self):
        self.expect_none(layers.cmake_agrees(self.tree, self.layers))

    def test_protocols_do_not_bypass_access_control(self):
        self.expect_none(seam.unchecked_reads(self.tree))

    def test_protocols_use_the_request_path(self):
        self.expect_none(seam.paths_of_their_own(self.tree))

    def test_no_code_branches_on_the_wording_of_an_error(self):
        self.expect_none(seam.branches_on_wording(self.tree))

    def test_the_product_locks_only_with_mutex_h(self):
        self.expect_none(checked_types.plain_locks(self.tree))

    def test_every_mutex_says_what_it_guards(self):
        self.expect_none(checked_types.unannotated_mutexes(self.tree))

    def test_the_product_uses_result_instead_of_expected(self):
        self.expect_none(checked_types.plain_expected(self.tree))

    def test_folders_hold_one_subject(self):
        self.expect_none(text_rules.crowded_folders(self.tree))

    def test_every_source_is_built(self):
        self.expect_none(stray.unbuilt_sources(self.tree))

    def test_joining_sources_changes_no_call(self):
        self.expect_none(joined_names.accidental_overloads(self.tree))

    def test_every_header_is_included(self):
        self.expect_none(stray.unused_headers(self.tree))

    def test_every_python_file_is_run(self):
        self.expect_none(stray.unrun_programs(self.tree))

    def test_every_test_folder_belongs_to_a_library(self):
        self.expect_none(stray.test_folders(self.tree))

    def test_tests_share_one_http_client(self):
        self.expect_none(shared_support.own_http_clients(self.tree))

    def test_tests_share_one_way_to_wait(self):
        self.expect_none(shared_support.own_waits(self.tree))

    def test_tests_draw_no_untried_seed(self):
        self.expect_none(shared_support.unseeded_random_numbers(self.tree))

    def test_lines_fit_100_columns(self):
        self.expect_none(text_rules.columns(self.tree))

    def test_lines_end_cleanly(self):
        self.expect_none(text_rules.line_ends(self.tree))

    def test_actors_are_it_in_docs_and_headers(self):
        self.expect_none(text_rules.pronouns(self.tree))

    def test_no_conditional_expression_is_awaited(self):
        self.expect_none(text_rules.awaited_conditionals(self.tree))

    def test_the_product_has_no_private_words(self):
        self.expect_none(text_rules.private_words(self.tree))

    def test_texts_teach_our_own_variables(self):
        self.expect_none(text_rules.consul_variables(self.tree))

    def test_nothing_is_marked_unfinished(self):
        self.expect_none(text_rules.unfinished(self.tree))

    def test_no_path_of_one_machine(self):
        self.expect_none(text_rules.machine_paths(self.tree))

    def test_every_cited_document_file_and_heading_exists(self):
        self.expect_none(references.unknown_references(self.tree, IMAGINARY))

    def test_names_say_something(self):
        self.expect_none(text_rules.names(self.tree))

    def test_the_top_level_is_tidy(self):
        self.expect_none(text_rules.top_level(self.tree))

    def test_files_are_of_readable_length(self):
        exceptions = text_rules.read_exceptions(read("long_files.txt"))
        self.expect_none(text_rules.length(self.tree, exceptions))


if __name__ == "__main__":
    unittest.main()
