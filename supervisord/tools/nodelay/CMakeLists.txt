# SPDX-License-Identifier: GPL-2.0-or-later
# Without `strict`, whose options are for programs, and whose sanitizers Garage could not load.
add_library(garage-nodelay MODULE nodelay.c)
target_compile_definitions(garage-nodelay PRIVATE _GNU_SOURCE)
target_compile_options(garage-nodelay PRIVATE -Wall -Wextra $<$<BOOL:${REGHA_WERROR}>:-Werror>)
target_link_options(garage-nodelay PRIVATE -Wl,-z,relro,-z,now)
set_target_properties(garage-nodelay PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
add_dependencies(programs garage-nodelay)
install(TARGETS garage-nodelay DESTINATION lib/regha)
