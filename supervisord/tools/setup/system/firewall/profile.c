/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall/profile.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/strbuf.h"

#define FILE_BYTES 16384

bool setup_profile_read_application(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES])
{
    char text[FILE_BYTES], heading[SETUP_FILTER_TEXT_BYTES];
    bool is_found = false;
    glob_t paths;

    if (strbuf_format_exact(heading, sizeof(heading), "[%s]", name) < 0 ||
        glob("/etc/ufw/applications.d/*", 0, NULL, &paths) != 0)
        return false;
    for (size_t i = 0; !is_found && i < paths.gl_pathc; i++) {
        if (file_read_start(paths.gl_pathv[i], text, sizeof(text)) <= 0)
            continue;
        const char *section = strstr(text, heading);
        const char *line = section ? strstr(section, "\nports") : NULL;
        is_found = line && sscanf(line, " ports = %255[^\n]", ret_ports) == 1;
    }
    globfree(&paths);
    return is_found;
}

static bool read_service_file(const char *root, const char *name, char text[FILE_BYTES])
{
    char path[PATH_MAX];

    return strbuf_format_exact(path, sizeof(path), "%s/firewalld/services/%s.xml", root, name) ==
               0 &&
           file_read_start(path, text, FILE_BYTES) > 0;
}

bool setup_profile_read_service(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES])
{
    struct strbuf ports = strbuf_from_buffer(ret_ports, SETUP_FILTER_TEXT_BYTES);
    char text[FILE_BYTES], range[16], protocol[8];

    if (!read_service_file("/etc", name, text) && !read_service_file("/usr/lib", name, text))
        return false;
    for (const char *tag = strstr(text, "<port "); tag; tag = strstr(tag + 1, "<port ")) {
        if (sscanf(tag, "<port protocol=\"%7[a-z]\" port=\"%15[0-9-]", protocol, range) != 2 &&
            sscanf(tag, "<port port=\"%15[0-9-]\" protocol=\"%7[a-z]", range, protocol) != 2)
            return false;
        strbuf_add_item(&ports, "|", "%s/%s", range, protocol);
    }
    return ports.length > 0 && ports.length < SETUP_FILTER_TEXT_BYTES - 1 &&
           !strstr(text, "<include");
}
