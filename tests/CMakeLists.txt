# Every test folder has its own CMakeLists.txt; each is picked up here, so none can be forgotten.
file(GLOB test_folders CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}"
     "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt"
     "${CMAKE_CURRENT_SOURCE_DIR}/*/*/CMakeLists.txt")
foreach(list_file ${test_folders})
  get_filename_component(folder "${list_file}" DIRECTORY)
  add_subdirectory(${folder})
endforeach()
