#!/usr/bin/python3
"""docs/openapi.json and docs/reference/api agree with the program's routes and field tables.

    CONCLAVE_BINARY=... OPENAPI_SCHEMAS=build/trial/tests/docs/openapi/openapi_schemas \\
        tests/docs/openapi/openapi_test.py --rewrite

writes them. The routes are those that OPTIONS allows, the fields those of api/model.
"""

import os
import pathlib
import sys
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "docs" / "compatibility")]

import compatibility
import openapi
import pages
from permissions import routed
from server_process import ServerProcess

# Internal and removed routes. docs/reference/compatibility.md lists them.
NOT_DESCRIBED = ("/v1/acl/oidc/", "/v1/acl/replication", "/v1/internal/acl/",
                 "/v1/internal/restore-part/", "/v1/internal/ui/obstacles", "/v1/acl/create",
                 "/v1/acl/update", "/v1/acl/destroy", "/v1/acl/info", "/v1/acl/clone",
                 "/v1/acl/list", "/v1/acl/rules", "/v1/internal/ui/traffic/")


def generated():
    """Returns the text of each generated file, by its path."""
    schemas = openapi.schemas_from(os.environ["OPENAPI_SCHEMAS"])
    return {openapi.DOCUMENT: openapi.render(schemas), **pages.render(schemas)}


class OpenApiTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.server = ServerProcess().start()
        cls.described = {}
        for method, path, _ in openapi.operations():
            cls.described.setdefault(routed(path), set()).add(method)

    @classmethod
    def tearDownClass(cls):
        cls.server.close()

    def test_the_document_and_the_pages_are_what_the_tables_say(self):
        for path, text in generated().items():
            self.assertEqual(path.read_text(encoding="utf-8").splitlines(), text.splitlines(),
                             f"{path.name} is stale: run scripts/docs")

    def test_every_operation_is_one_that_the_server_allows(self):
        for path, methods in self.described.items():
            self.assertEqual(methods, set(compatibility.methods(self.server, path)), path)

    def test_every_route_is_described(self):
        for path in sorted(compatibility.own_paths()):
            if path.startswith(NOT_DESCRIBED) or not compatibility.methods(self.server, path):
                continue
            self.assertIn(path, self.described)

    def test_every_parameter_is_described_and_used(self):
        known, groups = openapi.parameters()
        used = {openapi.key_of(name, method, path) for method, path, fields in openapi.operations()
                for name in openapi.expanded(fields[1].split(), groups)}
        self.assertEqual(set(known), used)


if __name__ == "__main__":
    if "--rewrite" in sys.argv:
        for file, content in generated().items():
            file.write_text(content, encoding="utf-8")
    else:
        unittest.main()
