/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prints a manual page, replacing its marker line (MARKER) with the lists of all fields and
 * metrics. The build runs this for regha-metrics(7), so new table rows are documented
 * automatically.
 */
#include <stdio.h>
#include <string.h>

#include "supervisord/console/fields/fields.h"

#define MARKER      ".\\\" fields\n"
#define WRAP_COLUMN 60 /* Lists of values wrap after this column. */

static const char *type_of(const struct field *field)
{
    if (field->kind == FIELD_KIND_LIST || field->kind == FIELD_KIND_COUNTS)
        return "list";
    if (field->kind == FIELD_KIND_FLAG)
        return "boolean";
    if (field->kind == FIELD_KIND_TIME)
        return "time";
    if (field->kind >= FIELD_KIND_DURATION)
        return "seconds";
    return field->kind >= FIELD_KIND_SUM && field->kind <= FIELD_KIND_KIBIBYTES ? "number" : "text";
}

/*
 * Prints "More labels: interface, reason (ttl, length).", listing the values of the last label if
 * they are known.
 */
static void print_labels(const struct field *field)
{
    int column = printf("More labels: %s", field->metric.labels);

    for (int value = field->first_counter; value < field->end; value++) {
        const char *separator = value == field->first_counter ? " ("
                                : column > WRAP_COLUMN        ? ",\n"
                                                              : ", ";

        column = separator[1] == '\n' ? 0 : column;
        column += printf("%s%s", separator, field->name(value));
    }
    puts(field->end > 0 ? ")." : ".");
}

static void print_field(const struct field *field)
{
    fputs(".It", stdout);
    if (field->key)
        printf(" Ic %s Po %s Pc%s", field->key, type_of(field), field->metric.name ? " ," : "");
    if (field->metric.name)
        printf(" Sy %s Po %s Pc", field->metric.name, metric_type_name(field->metric.type));
    printf("\n%s\n", field->help);
    if (field->metric.labels)
        print_labels(field);
}

static void print_table(const struct field_table *table)
{
    printf(".Ss %s\n", table->title);
    if (table->command)
        printf("Keys of\n.Ic %s .\n", table->command);
    if (table->is_compat)
        puts("Only with\n.Ic metrics.compat\n.Dq keepalived .");
    if (table->labels)
        printf("Labels of each metric: %s.\n", table->labels);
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
        if (strcmp(line, MARKER) != 0)
            fputs(line, stdout);
        for (size_t i = 0; strcmp(line, MARKER) == 0 && (table = fields_at(i)) != NULL; i++)
            print_table(table);
    }
    return fclose(page) == 0 && fflush(stdout) == 0 ? 0 : 1;
}
