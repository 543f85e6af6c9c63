/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prints a manual page, replacing the line FIELD_LIST_PLACEHOLDER with the lists of all fields and
 * metrics. The build runs this for regha-metrics(7), so new fields are documented automatically.
 */
#include <stdio.h>
#include <string.h>

#include "supervisord/console/fields/fields.h"

#define FIELD_LIST_PLACEHOLDER "<!-- fields -->\n"

static const char *get_json_type_name(const struct field *field)
{
    if (field->kind == FIELD_KIND_LIST || field->kind == FIELD_KIND_COUNTER_ARRAY)
        return "list";
    if (field->kind == FIELD_KIND_FLAG)
        return "boolean";
    if (field->kind == FIELD_KIND_WALL_TIME)
        return "time";
    if (field->kind >= FIELD_KIND_DURATION)
        return "seconds";
    return field->kind >= FIELD_KIND_COUNTER_SUM && field->kind <= FIELD_KIND_KIBIBYTES ? "number"
                                                                                        : "text";
}

/*
 * Prints a metric's additional label names, as in "More labels: interface, reason (ttl, length).".
 * The parentheses list the possible values of the last label, if they are known.
 */
static void print_metric_label_names(const struct field *field)
{
    printf("  More labels: %s", field->metric.label_names);
    for (int value = field->enum_first; value < field->enum_end; value++)
        printf("%s%s", value == field->enum_first ? " (" : ", ", field->get_enum_name(value));
    puts(field->enum_end > 0 ? ")." : ".");
}

static void print_field(const struct field *field)
{
    fputs("-", stdout);
    if (field->json_key)
        printf(" `%s` (%s)%s", field->json_key, get_json_type_name(field),
               field->metric.name ? "," : "");
    if (field->metric.name)
        printf(" `%s` (%s)", field->metric.name, metric_type_name(field->metric.type));
    printf(": %s\n", field->help);
    if (field->metric.label_names)
        print_metric_label_names(field);
}

static void print_table(const struct field_table *table)
{
    printf("\n### %s\n\n", table->title);
    if (table->show_command)
        printf("Keys of `%s`.\n", table->show_command);
    if (table->is_keepalived_compat)
        puts("Only with `metrics.compat = \"keepalived\"`.");
    if (table->label_names)
        printf("Labels of each metric: %s.\n", table->label_names);
    putchar('\n');
    for (const struct field *field = table->fields; field->help; field++)
        print_field(field);
}

int main(int argc, char **argv)
{
    FILE *page = argc == 2 ? fopen(argv[1], "re") : NULL;
    const struct field_table *table;
    char line[512];

    if (!page) {
        fputs("usage: regha-manual PAGE\n", stderr);
        return 2;
    }
    while (fgets(line, sizeof(line), page)) {
        if (strcmp(line, FIELD_LIST_PLACEHOLDER) != 0)
            fputs(line, stdout);
        for (size_t i = 0; strcmp(line, FIELD_LIST_PLACEHOLDER) == 0 &&
                           (table = fields_get_table_by_index(i)) != NULL;
             i++)
            print_table(table);
    }
    return fclose(page) == 0 && fflush(stdout) == 0 ? 0 : 1;
}
