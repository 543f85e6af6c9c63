/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints the filter of port 443, which may publish a container's port 5000. The argument is a unit. */
#include <stdio.h>

#include "supervisord/tools/setup/adopt/source/port_filter.h"

int main(int argc, char **argv)
{
    const struct setup_port_filter_query query = {
        .port = 443, .container_port = 5000, .unit = argc > 1 ? argv[1] : NULL};
    struct setup_port_filter filter;

    setup_port_filter_inspect(&query, &filter);
    if (filter.is_restricted)
        printf("%s %s\n%s", filter.is_in_doubt ? "doubt" : "only", filter.networks, filter.rules);
    else
        puts("open");
    return 0;
}
