# The house rules, checked by a program: layers, doors, coroutines, files.
add_test(NAME tidy COMMAND ${Python_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
