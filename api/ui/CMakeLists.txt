conclave_library(
  DEPS base_core api_codec api_http api_rest)

# Builds the web interface. Without npm the rest still builds, and the program reports that the
# interface is missing.
set(CONCLAVE_WEB AUTO CACHE STRING "The web interface: ON, OFF, or AUTO (on if npm is installed)")
set(files "${CMAKE_CURRENT_BINARY_DIR}/files.cc")
find_program(npm NAMES npm)
mark_as_advanced(npm)
if(CONCLAVE_WEB STREQUAL "OFF" OR (CONCLAVE_WEB STREQUAL "AUTO" AND NOT npm))
  message(STATUS "The web interface is left out (CONCLAVE_WEB=${CONCLAVE_WEB}, npm: ${npm})")
  file(CONFIGURE OUTPUT "${files}" CONTENT [[
#include "api/ui/routes.h"
std::span<const conclave::api::UiFile> conclave::api::ui_files() { return {}; }
]])
else()
  if(CONCLAVE_WEB STREQUAL "ON")
    set(required --required)
  endif()
  set(web "${CMAKE_SOURCE_DIR}/web")
  file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS "${web}/src/*" "${web}/public/*")
  add_custom_command(
    OUTPUT "${files}"
    COMMAND node "${web}/embed.js" "${files}" ${required}
    DEPENDS ${web_sources} "${web}/embed.js" "${web}/install.js" "${web}/index.html"
            "${web}/package-lock.json" "${web}/vite.config.js"
    COMMENT "Building the web interface"
    VERBATIM)
endif()
target_sources(api_ui PRIVATE "${files}")
