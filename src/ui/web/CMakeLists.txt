# The dashboard's page. npm installs into the build directory, once for each lock file; build.js bundles the page with esbuild
# and writes it as a C++ source.
option(DYNAMOD_DASHBOARD "Build the page of `dynamod ui` (needs Node.js and npm)" ON)
if(DEFINED ENV{DYNAMOD_DASHBOARD})  # for make, whose tools/bootstrap reads it too
  set(DYNAMOD_DASHBOARD $ENV{DYNAMOD_DASHBOARD})
endif()

dynamod_layer(ui/web SOURCES assets.cc)
if(NOT DYNAMOD_DASHBOARD)
  target_compile_definitions(dynamod_ui_web PRIVATE DYNAMOD_NO_DASHBOARD)
  return()
endif()

find_program(DYNAMOD_NODE NAMES node nodejs)
find_program(DYNAMOD_NPM npm)
if(NOT DYNAMOD_NODE OR NOT DYNAMOD_NPM)
  message(FATAL_ERROR "The dashboard needs Node.js 26 or later and npm: put them on PATH, "
                      "or build without it: -DDYNAMOD_DASHBOARD=OFF")
endif()

set(source ${CMAKE_CURRENT_SOURCE_DIR})
set(binary ${CMAKE_CURRENT_BINARY_DIR})
# These copies change only with their content, so a checkout that touches the originals does not run npm again.
configure_file(package.json package.json COPYONLY)
configure_file(package-lock.json package-lock.json COPYONLY)
add_custom_command(OUTPUT npm.stamp
  COMMAND ${DYNAMOD_NPM} ci --omit=dev --ignore-scripts --prefer-offline --no-audit --no-fund --no-update-notifier --loglevel=error
  COMMAND ${CMAKE_COMMAND} -E touch npm.stamp
  DEPENDS ${binary}/package.json ${binary}/package-lock.json
  COMMENT "Installing the dashboard's npm packages" VERBATIM)
add_custom_command(OUTPUT bundle.cc
  COMMAND ${DYNAMOD_NODE} ${source}/build.js ${binary}
  DEPENDS build.js tsconfig.json ${binary}/npm.stamp
  DEPFILE bundle.d
  COMMENT "Bundling the dashboard" VERBATIM)

# Without the precompiled header, it compiles in a fraction of a second.
add_library(dynamod_web_bundle OBJECT ${binary}/bundle.cc)
target_include_directories(dynamod_web_bundle PRIVATE ${CMAKE_SOURCE_DIR}/src)
target_compile_options(dynamod_web_bundle PRIVATE -Wno-overlength-strings)
target_link_libraries(dynamod_ui_web PRIVATE dynamod_web_bundle)

if(DYNAMOD_UNIT_TESTS)
  add_test(NAME ui/web COMMAND ${DYNAMOD_NODE} ${source}/run_tests.js ${binary})
endif()
