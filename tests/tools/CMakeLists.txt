# The scripts of tools/ that decide what is checked and how results are counted.
add_test(NAME tools COMMAND ${DYNAMOD_PYTHON} -B -m pytest WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
