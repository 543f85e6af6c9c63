/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/cli/line.h"

#include <errno.h>
#include <string.h>

#include "base/cli/suggest.h"
#include "base/duration.h"
#include "base/monotime.h"
#include "base/strbuf.h"

struct parser {
    const struct cli_line_input *input;
    struct cli_line *line;
    struct cli_table_options accepted;
    const char *rest_of_name;            /* The words of the command's name that must yet follow. */
    const struct cli_option *takes_rest; /* An option of the type CLI_WORDS that has begun. */
    bool has_getopt_rules, have_options_ended;
};

__attribute__((format(printf, 2, 3))) static int fail(struct parser *parser, const char *format,
                                                      ...)
{
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat_message(parser->line->err.text, ERR_TEXT_BYTES, format, arguments);
    va_end(arguments);
    return -EINVAL;
}

static int reject_word(struct parser *parser, const char *problem, const char *word, size_t length)
{
    const struct cli_suggestion suggestion = cli_suggest_word(parser->line->command, word);

    return fail(parser, "%s \"%.*s\"%s", problem, (int)length, word, suggestion.text);
}

bool cli_line_is_listed(const char *list, const char *word, size_t length)
{
    while (list) {
        const size_t item_length = strcspn(list, "|");

        if (item_length == length && strncmp(list, word, length) == 0)
            return true;
        list = list[item_length] == '|' ? list + item_length + 1 : NULL;
    }
    return false;
}

static int parse_duration(const char *value, int64_t *ret_ns)
{
    return duration_parse(strcmp(value, "0") == 0 ? "0s" : value, ret_ns);
}

bool cli_line_is_blank(const char *word)
{
    return word[strspn(word, " \t")] == '\0';
}

/* Options. */

/* Returns the option whose name is at the start of `word`, or NULL. */
static const struct cli_option *find_by_name(const struct parser *parser, const char *word)
{
    const size_t length = word[0] == '-' ? strcspn(word, "=") : strlen(word);

    for (size_t i = 0; i < parser->accepted.count; i++) {
        const struct cli_option *option = parser->accepted.options[i];

        if (cli_line_is_listed(option->name, word, length) ||
            cli_line_is_listed(option->alias, word, length))
            return option;
    }
    return NULL;
}

static const struct cli_option *find_by_letter(const struct parser *parser, char letter)
{
    for (size_t i = 0; i < parser->accepted.count; i++)
        if (parser->accepted.options[i]->letter == letter)
            return parser->accepted.options[i];
    return NULL;
}

/* Returns the general option that `word` spells out, or NULL. */
static const struct cli_option *find_general(const struct parser *parser, const char *word)
{
    for (size_t i = parser->accepted.specific_count; i < parser->accepted.count; i++) {
        const struct cli_option *option = parser->accepted.options[i];
        const char short_name[] = {'-', option->letter, '\0'};

        if (strcmp(word, option->name) == 0 || (option->letter && strcmp(word, short_name) == 0))
            return option;
    }
    return NULL;
}

static int store_option(struct parser *parser, const struct cli_option *option, const char *value)
{
    struct cli_line *line = parser->line;
    const int64_t min_ns = option->type == CLI_AGE ? NS_PER_S : 0;
    int64_t duration_ns;

    if (option->placeholder && cli_line_is_blank(value))
        return fail(parser, "the value of %s is empty", option->name);
    if ((option->type == CLI_AGE || option->type == CLI_DURATION) &&
        (parse_duration(value, &duration_ns) < 0 || duration_ns < min_ns))
        return fail(parser, "%s is \"%s\", must be a duration such as 720h%s", option->name, value,
                    min_ns > 0 ? ", at least 1s" : "");
    if (option->placeholder && option->repetition == CLI_ONCE && !parser->has_getopt_rules &&
        cli_line_has(line, option->name))
        return fail(parser, "%s is given twice", option->name);
    if (line->option_count == CLI_LINE_OPTIONS_MAX)
        return fail(parser, "there are more than %d options", CLI_LINE_OPTIONS_MAX);
    line->options[line->option_count++] = (struct cli_line_option){option, value};
    return 0;
}

/* `value` is NULL unless it is part of the option's own word. */
static int begin_option(struct parser *parser, const struct cli_option *option, const char *value)
{
    if (!option->placeholder)
        return value ? fail(parser, "%s takes no value", option->name)
                     : store_option(parser, option, "");
    if (value)
        return store_option(parser, option, value);
    parser->line->awaits_value = option;
    return 0;
}

static int read_letters(struct parser *parser, const char *word)
{
    int r = 0;

    for (const char *letter = word + 1; r == 0 && *letter != '\0'; letter++) {
        const struct cli_option *option = find_by_letter(parser, *letter);

        /* For setup, the rest of the word may be a secret value. */
        if (!option)
            return reject_word(parser, "unknown option", word,
                               parser->has_getopt_rules ? (size_t)(letter - word) + 1
                                                        : strlen(word));
        if (option->placeholder)
            return begin_option(parser, option, letter[1] != '\0' ? letter + 1 : NULL);
        r = begin_option(parser, option, NULL);
    }
    return r;
}

static bool is_long_option(const char *word)
{
    return string_has_prefix(word, "--") && word[2] != '\0';
}

/* After a forgotten value, an option such as --dry-run must not vanish into that value. */
static int read_value(struct parser *parser, const struct cli_option *option, const char *word)
{
    const struct cli_option *general = find_general(parser, word);

    if (general && general->may_precede_value)
        return begin_option(parser, general, NULL);
    if (is_long_option(word) && parser->line->command->program == CLI_REGHAD)
        return fail(parser, "%s needs a value before %s", option->name, word);
    parser->line->awaits_value = NULL;
    parser->takes_rest = option->type == CLI_WORDS ? option : NULL;
    return store_option(parser, option, word);
}

/* Arguments. */

/* Returns the description of the argument `index`, or NULL if the command takes fewer. */
static const struct cli_argument *get_argument(const struct cli_command *command, size_t index)
{
    const size_t count = cli_table_count_arguments(command);

    if (index < count)
        return &command->arguments[index];
    if (count > 0 && command->arguments[count - 1].is_repeated && index < CLI_LINE_ARGUMENTS_MAX)
        return &command->arguments[count - 1];
    return NULL;
}

static int read_argument(struct parser *parser, const char *word)
{
    struct cli_line *line = parser->line;
    const size_t length = strcspn(parser->rest_of_name, " ");

    if (length > 0) {
        if (strlen(word) != length || strncmp(word, parser->rest_of_name, length) != 0)
            return -ENOENT;
        parser->rest_of_name += length + (parser->rest_of_name[length] == ' ');
        return 0;
    }
    const struct cli_argument *argument = get_argument(line->command, line->argument_count);
    if (argument && argument->type != CLI_DATA && cli_line_is_blank(word))
        return fail(parser, "an argument is empty");
    if (argument) {
        line->arguments[line->argument_count++] = word;
        return 0;
    }
    line->surplus_word = word;
    if (line->command->program != CLI_SETUP)
        return reject_word(parser, "unexpected argument", word, strlen(word));
    /* The word may be a secret key or a join token. */
    return fail(parser, "unexpected argument after %s%s",
                line->option_count > 0 ? line->options[line->option_count - 1].option->name
                                       : line->command->name,
                cli_suggest_word(line->command, word).text);
}

static bool is_argument(const struct parser *parser, const char *word)
{
    const struct cli_line_input *input = parser->input;
    const struct cli_argument *next =
        get_argument(parser->line->command, parser->line->argument_count);

    if (parser->have_options_ended || (parser->has_getopt_rules && strcmp(word, "-") == 0))
        return true;
    return next && (next->type == CLI_DATA ||
                    (input->is_name && input->is_name(input->owner, next->type, word)));
}

static int read_word(struct parser *parser, const char *word)
{
    const char *equals_sign = strchr(word, '=');

    if (parser->line->awaits_value)
        return read_value(parser, parser->line->awaits_value, word);
    if (parser->takes_rest && !is_long_option(word))
        return read_value(parser, parser->takes_rest, word);
    if (is_argument(parser, word))
        return read_argument(parser, word);
    if (parser->has_getopt_rules && strcmp(word, "--") == 0) {
        parser->have_options_ended = true;
        return 0;
    }
    const struct cli_option *option = find_by_name(parser, word);
    if (option)
        return begin_option(parser, option, equals_sign ? equals_sign + 1 : NULL);
    if (is_long_option(word) || strcmp(word, "-") == 0)
        return reject_word(parser, "unknown option", word, strcspn(word, "="));
    return word[0] == '-' ? read_letters(parser, word) : read_argument(parser, word);
}

/* The whole line. */

static int check_arguments(struct parser *parser)
{
    const struct cli_line *line = parser->line;
    const struct cli_argument *expected = line->command->arguments;
    size_t count = cli_table_count_arguments(line->command);

    if (line->argument_count < count && expected->is_optional) { /* As in `registry restart`. */
        expected++;
        count--;
    }
    for (size_t i = 0; i < count; i++) {
        const char *word = line->arguments[i], *placeholder = expected[i].placeholder;

        if (!word && !expected[i].is_optional)
            return fail(parser, "%s is missing", placeholder);
        if (word && expected[i].type == CLI_CHOICE &&
            !cli_line_is_listed(placeholder, word, strlen(word)))
            return reject_word(parser, "unexpected argument", word, strlen(word));
    }
    return 0;
}

static int check_option(struct parser *parser, const struct cli_option *option)
{
    const struct cli_line *line = parser->line;

    if (!cli_line_has(line, option->name))
        return option->is_required ? fail(parser, "%s is missing", option->name) : 0;
    if (option->needs && !cli_line_has(line, option->needs))
        return fail(parser, "%s needs %s", option->name, option->needs);
    for (size_t i = 0; option->excludes && i < parser->accepted.specific_count; i++) {
        const char *other = parser->accepted.options[i]->name;

        if (other != option->name && cli_line_has(line, other) &&
            (option->excludes[0] == '*' ||
             cli_line_is_listed(option->excludes, other, strlen(other))))
            return fail(parser, "%s cannot be combined with %s", option->name, other);
    }
    return 0;
}

/* Returns -ENOENT if the words do not have the name of `command`. */
static int parse_as(const struct cli_command *command, const struct cli_line_input *input,
                    struct cli_line *line)
{
    struct parser parser = {.input = input,
                            .line = line,
                            .accepted = cli_table_list_options(command),
                            .rest_of_name = input->command ? "" : command->name,
                            .has_getopt_rules = command->program == CLI_SETUP};
    bool has_ended = false;
    int r = 0;

    *line = (struct cli_line){.command = command};
    for (size_t i = 0; r == 0 && !has_ended && i < input->count; i++) {
        r = read_word(&parser, input->words[i]);
        has_ended = cli_line_has(line, "--help") || cli_line_has(line, "--version");
    }
    if (parser.rest_of_name[0] != '\0')
        return -ENOENT;
    if (r < 0 || has_ended)
        return r;
    if (line->awaits_value)
        return fail(&parser, "%s needs a value", line->awaits_value->name);
    for (size_t i = 0; r == 0 && i < parser.accepted.count; i++)
        r = check_option(&parser, parser.accepted.options[i]);
    return r < 0 ? r : check_arguments(&parser);
}

int cli_line_parse(const struct cli_line_input *input, struct cli_line *ret_line)
{
    const struct cli_command *longest = input->command;

    /* An option can precede the second word of a name, so only a trial shows which command it is. */
    CLI_TABLE_FOR_EACH (command, input->programs) {
        if (parse_as(command, input, ret_line) != -ENOENT &&
            (!longest || strlen(command->name) > strlen(longest->name)))
            longest = command;
    }
    *ret_line = (struct cli_line){.command = NULL};
    return longest ? parse_as(longest, input, ret_line) : -ENOENT;
}

const char *cli_line_get_next(const struct cli_line *line, const char *name, size_t *cursor)
{
    while (*cursor < line->option_count) {
        const struct cli_line_option *given = &line->options[(*cursor)++];

        if (strcmp(given->option->name, name) == 0)
            return given->value;
    }
    return NULL;
}

const char *cli_line_get(const struct cli_line *line, const char *name)
{
    const char *last = NULL, *value;

    for (size_t cursor = 0; (value = cli_line_get_next(line, name, &cursor));)
        last = value;
    return last;
}

bool cli_line_has(const struct cli_line *line, const char *name)
{
    return cli_line_get(line, name) != NULL;
}

int64_t cli_line_get_duration(const struct cli_line *line, const char *name, int64_t default_ns)
{
    const char *value = cli_line_get(line, name);
    int64_t duration_ns;

    return value && parse_duration(value, &duration_ns) == 0 ? duration_ns : default_ns;
}
