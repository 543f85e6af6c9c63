# SPDX-License-Identifier: GPL-2.0-or-later
cmake_minimum_required(VERSION 4.4)
# The version is set in debian/changelog, because dpkg cannot take it from anywhere else.
file(STRINGS debian/changelog release LIMIT_COUNT 1)
string(REGEX REPLACE "^regha \\(([0-9.]+).*" "\\1" release "${release}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS debian/changelog)
project(regha VERSION ${release} LANGUAGES C)
if((CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_C_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_C_COMPILER_ID STREQUAL Clang AND CMAKE_C_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "regha needs GCC 16 or Clang 22, but ${CMAKE_C_COMPILER} is version "
    "${CMAKE_C_COMPILER_VERSION}; see etc/toolchain --help")
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# sysusers, polkit and the units have one place each; so have the programs they name.
if(CMAKE_INSTALL_PREFIX_INITIALIZED_TO_DEFAULT)
  set(CMAKE_INSTALL_PREFIX /usr CACHE PATH "where the programs go" FORCE)
endif()
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_C_FLAGS_RELEASE "-O2 -g")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# For those who work on regha; a newer compiler or library may warn where nothing is wrong.
option(REGHA_WERROR "A warning of the compiler ends the build" OFF)
option(BUILD_TESTING "The C tests, and the programs that the Python tests use; needs cmocka" OFF)
option(REGHA_SANITIZE "AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(REGHA_FUZZ "Fuzz targets of tests/fuzz, with clang and what REGHA_SANITIZE adds" OFF)
if(REGHA_FUZZ)
  set(REGHA_SANITIZE ON) # Without them, a fuzzer would miss a read past the end of a buffer.
endif()

find_package(PkgConfig REQUIRED)
find_path(EV_INCLUDE ev.h REQUIRED)
find_library(EV_LIBRARY ev REQUIRED)
pkg_check_modules(CAPNG REQUIRED IMPORTED_TARGET libcap-ng)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(NL REQUIRED IMPORTED_TARGET libnl-3.0 libnl-route-3.0)
pkg_check_modules(NFTABLES REQUIRED IMPORTED_TARGET libnftables)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.74)
pkg_check_modules(LIBCONFIG REQUIRED IMPORTED_TARGET libconfig)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(JSON REQUIRED IMPORTED_TARGET json-c)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto>=1.1.1)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libxcrypt)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
if(BUILD_TESTING)
  pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
  if(CMOCKA_VERSION VERSION_GREATER_EQUAL 2) # cmocka 1 lacks the successors of the deprecated macros.
    target_compile_definitions(PkgConfig::CMOCKA INTERFACE CMOCKA_DISABLE_DEPRECATION_WARNINGS)
  endif()
endif()
include(GNUInstallDirs)

add_library(strict INTERFACE)
target_include_directories(strict INTERFACE ${CMAKE_SOURCE_DIR}
  ${CMAKE_SOURCE_DIR}/supervisord) # for "base/..."
target_compile_definitions(strict INTERFACE _GNU_SOURCE REGHA_VERSION="${PROJECT_VERSION}")
target_compile_options(strict INTERFACE -Wall -Wextra -Wpedantic $<$<BOOL:${REGHA_WERROR}>:-Werror> -Wshadow
  -Wconversion -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition -Wpointer-arith
  -Wcast-qual -Wwrite-strings -Wformat=2 -Wno-format-zero-length -Wundef -Wvla -Wswitch-enum -Wimplicit-fallthrough
  -Wnull-dereference -fstack-protector-strong -fPIE
  -UNDEBUG) # behind the flags of each build type: assert stays on
# CMake puts these after -shared, where -pie would turn a module into a program.
target_link_options(strict INTERFACE $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-pie> -Wl,-z,relro,-z,now)
if(REGHA_SANITIZE)
  target_compile_options(strict INTERFACE -fno-omit-frame-pointer
    # These compile in a third of the time, and a sanitizer's report needs only line numbers.
    $<$<CONFIG:Release>:-Og> $<$<CONFIG:Release>:-g1>
    -fsanitize=address,undefined -fno-sanitize-recover=undefined)
  target_link_options(strict INTERFACE -fsanitize=address,undefined)
elseif(NOT CMAKE_C_FLAGS MATCHES "_FORTIFY_SOURCE") # a distribution's own flags say how much
  target_compile_options(strict INTERFACE # the C library needs optimization for it
    $<$<NOT:$<CONFIG:Debug>>:-U_FORTIFY_SOURCE> $<$<NOT:$<CONFIG:Debug>>:-D_FORTIFY_SOURCE=2>)
endif()
if(REGHA_FUZZ)
  target_compile_options(strict INTERFACE -fsanitize=fuzzer-no-link)
  target_link_options(strict INTERFACE -fsanitize=fuzzer-no-link)
endif()

# regha_pure() in each folder's CMakeLists.txt is the one list of pure files; the style linter reads
# it there. tests/lint/purity.py checks the objects of these libraries.
function(regha_pure folder)
  list(TRANSFORM ARGN REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/${folder}/\\1.c" OUTPUT_VARIABLE sources)
  string(MAKE_C_IDENTIFIER ${folder}_pure name)
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC strict)
  set_property(GLOBAL APPEND PROPERTY REGHA_PURE_OBJECTS $<TARGET_OBJECTS:${name}>)
endfunction()

# Installed programs link this copy of version.c, so the linker skips the one in base (see version.h).
set(version_header ${CMAKE_BINARY_DIR}/generated/build_version.h)
add_custom_target(version_header BYPRODUCTS ${version_header}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${version_header} -P ${CMAKE_SOURCE_DIR}/etc/build-version.cmake)
add_library(build_version OBJECT supervisord/base/os/version.c)
add_dependencies(build_version version_header)
target_compile_definitions(build_version PRIVATE REGHA_HAS_BUILD_VERSION)
target_include_directories(build_version PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(build_version PRIVATE strict)

# regha_program(NAME SOURCE... ) is an installed daemon or command. Only what people type is in a
# folder of $PATH.
set(REGHA_FOLDER_reghad ${CMAKE_INSTALL_SBINDIR})
set(REGHA_FOLDER_reghactl ${CMAKE_INSTALL_BINDIR})
add_custom_target(programs) # all that is installed, and no test
function(regha_program name)
  add_executable(${name} ${ARGN})
  add_dependencies(programs ${name})
  target_link_libraries(${name} PRIVATE build_version strict)
  if(DEFINED REGHA_FOLDER_${name})
    install(TARGETS ${name} DESTINATION ${REGHA_FOLDER_${name}})
  else()
    install(TARGETS ${name} DESTINATION lib/regha)
  endif()
endfunction()

# regha_test(PATH LIBRARY...): tests/PATH_test.c, run beside its files. Its level is unit.
function(regha_test path)
  string(MAKE_C_IDENTIFIER ${path}_test name)
  get_filename_component(folder tests/${path} DIRECTORY)
  add_executable(${name} ${CMAKE_SOURCE_DIR}/tests/${path}_test.c)
  target_link_libraries(${name} PRIVATE ${ARGN} strict PkgConfig::CMOCKA)
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests
    EXCLUDE_FROM_ALL ${REGHA_FUZZ}) # there only the fuzz targets run
  add_test(NAME ${path} COMMAND ${name} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/${folder})
  set_tests_properties(${path} PROPERTIES TIMEOUT 120 SKIP_RETURN_CODE 77 LABELS "unit;package")
endfunction()

# regha_level(LEVEL TEST...): set the level (unit, slow or root) of tests of this directory, and
# keep their other labels. tests/README.md defines the levels.
function(regha_level level)
  foreach(test ${ARGN})
    get_property(labels TEST ${test} PROPERTY LABELS)
    list(REMOVE_ITEM labels unit slow root)
    set_property(TEST ${test} PROPERTY LABELS ${level} ${labels})
  endforeach()
endfunction()

add_subdirectory(supervisord/base)
add_subdirectory(vrrp)
add_subdirectory(vrrp/net)
add_subdirectory(probes)
add_subdirectory(registry-launcher)
add_subdirectory(supervisord)
add_subdirectory(man)
add_subdirectory(etc)
if(BUILD_TESTING)
  enable_testing()
  add_subdirectory(tests)
endif()
