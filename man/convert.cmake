# SPDX-License-Identifier: GPL-2.0-or-later
# Converts one Markdown page to a man page:
#   cmake -DLOWDOWN=PROGRAM -DSOURCE=$PWD/reghad.8.md -DPAGE=reghad.8 -DVERSION=1.0 -DDATE=2026-01-31 -P convert.cmake
get_filename_component(name ${PAGE} NAME_WLE)
string(TOUPPER ${name} title)
string(REGEX MATCH "[1-8]$" section ${PAGE})

execute_process(COMMAND awk -f links.awk ${SOURCE} WORKING_DIRECTORY ${CMAKE_CURRENT_LIST_DIR}
  OUTPUT_VARIABLE text RESULT_VARIABLE status)
if(NOT status EQUAL 0)
  message(FATAL_ERROR "awk cannot convert the links of ${SOURCE}: ${status}")
endif()
# The page's header replaces the title line.
string(REGEX REPLACE "^<!--[^\n]*\n# [^\n]*\n" "" text "${text}")
file(WRITE ${PAGE}.in "${text}")

# lowdown 0.10 lacks -t, and later versions still accept -T.
execute_process(
  COMMAND ${LOWDOWN} -s -Tman --out-no-smarty --parse-no-intraemph --parse-no-super --parse-no-autolink
    --parse-no-metadata --parse-no-deflists -M title=${title} -M section=${section} -M date=${DATE}
    "-Msource=regha ${VERSION}" -M shiftheadinglevelby=-1 ${PAGE}.in
  OUTPUT_VARIABLE text RESULT_VARIABLE status)
file(REMOVE ${PAGE}.in)
if(NOT status EQUAL 0)
  message(FATAL_ERROR "lowdown cannot convert ${SOURCE}: ${status}")
endif()

# Terminals have no separate font for code, so code becomes bold.
string(REGEX REPLACE "\\\\f(C|\\(C[RB]|\\[C[RB]\\])" "\\\\fB" text "${text}")
# mandb(8) finds the NAME section only if the heading is on the macro's line.
string(REGEX REPLACE "\n(\\.SH)\n([^\n]*)\n(\\.[LP]P\n)?" "\n\\1 \\2\n" text "${text}")
string(REGEX REPLACE "\n(\\.SS\n[^\n]*\n)\\.[LP]P\n" "\n\\1" text "${text}")
string(REGEX REPLACE "(\n\\.SH NAME\n[^\n]*) - " "\\1 \\\\- " text "${text}")
# man(1) runs tbl only if the first line requests it.
if(text MATCHES "\n\\.TS\n")
  set(text "'\\\" t\n${text}")
endif()
file(WRITE ${PAGE} "${text}")
