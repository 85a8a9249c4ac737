# cmake -DOUTPUT=FILE -P WriteCommit.cmake
#   Writes the definition of source_commit() (cli/commands/commit.h). An unchanged file is not
#   touched, so nothing is built again.

get_filename_component(root "${CMAKE_CURRENT_LIST_DIR}" DIRECTORY)
set(commit "$Format:%H$")  # Replaced by git archive (.gitattributes).
set(suffix "")
if(EXISTS "${root}/.git")
  # The build runs this repository's code anyway, so it may trust it if another user owns it.
  set(git git -c "safe.directory=${root}" --no-optional-locks -C "${root}")
  execute_process(COMMAND ${git} rev-parse HEAD OUTPUT_VARIABLE commit ERROR_QUIET)
  # A full run of the tests writes the linters' record before it builds the release.
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no
                          -- . :!scripts/linting/passed.txt
                  OUTPUT_VARIABLE changes ERROR_QUIET)
  if(changes)
    set(suffix "+modified")
  endif()
endif()
string(REGEX MATCH "^[0-9a-f]+" commit "${commit}")
string(SUBSTRING "${commit}" 0 12 commit)

file(CONFIGURE OUTPUT "${OUTPUT}" @ONLY CONTENT [[
#include "cli/commands/commit.h"
std::string_view conclave::cli::source_commit() { return "@commit@@suffix@"; }
]])
