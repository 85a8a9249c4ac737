#pragma once

/// Serves the web interface from the files built from web/. The pages keep their state in the URL
/// fragment, so the server only serves static files.

#include <cstddef>
#include <span>
#include <string_view>

#include "api/rest/router.h"

namespace conclave::api {

struct UiFile {
  std::string_view name;  ///< Relative path: "index.html", "assets/main-3fa9.js".
  std::string_view content_type;
  std::string_view gzip;  ///< The gzip-compressed content.
  std::size_t size = 0;   ///< Uncompressed size.
};

/// The embedded UI files; empty if built without npm. web/embed.js generates the definition.
std::span<const UiFile> ui_files();

/// Serves `files` below `path`, which begins and ends with a slash. URLs of Consul's UI, such as
/// /ui/dc1/services/web, redirect to our equivalent page. `files` must outlive the router; if it is
/// empty, the response says that the UI was not built.
void add_ui_routes(Router& router, std::string_view path,
                   std::span<const UiFile> files = ui_files());

}  // namespace conclave::api
