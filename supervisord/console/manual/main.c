/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prints a manual page, replacing the line FIELD_LIST_PLACEHOLDER with the lists of all fields and
 * metrics. The build runs this for regha-metrics(7), so new fields are documented automatically.
 */
#include <stdio.h>
#include <string.h>

#include "supervisord/console/fields/fields.h"

#define FIELD_LIST_PLACEHOLDER ".\\\" fields\n"
#define WRAP_COLUMN            60 /* Lists of values wrap after this column. */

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
    int column = printf("More labels: %s", field->metric.label_names);

    for (int value = field->enum_first; value < field->enum_end; value++) {
        const char *separator = value == field->enum_first ? " ("
                                : column > WRAP_COLUMN     ? ",\n"
                                                           : ", ";

        column = separator[1] == '\n' ? 0 : column;
        column += printf("%s%s", separator, field->get_enum_name(value));
    }
    puts(field->enum_end > 0 ? ")." : ".");
}

static void print_field(const struct field *field)
{
    fputs(".It", stdout);
    if (field->json_key)
        printf(" Ic %s Po %s Pc%s", field->json_key, get_json_type_name(field),
               field->metric.name ? " ," : "");
    if (field->metric.name)
        printf(" Sy %s Po %s Pc", field->metric.name, metric_type_name(field->metric.type));
    printf("\n%s\n", field->help);
    if (field->metric.label_names)
        print_metric_label_names(field);
}

static void print_table(const struct field_table *table)
{
    printf(".Ss %s\n", table->title);
    if (table->show_command)
        printf("Keys of\n.Ic %s .\n", table->show_command);
    if (table->is_keepalived_compat)
        puts("Only with\n.Ic metrics.compat\n.Dq keepalived .");
    if (table->label_names)
        printf("Labels of each metric: %s.\n", table->label_names);
    puts(".Bl -tag -width Ds");
    for (const struct field *field = table->fields; field->help; field++)
        print_field(field);
    puts(".El");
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
