/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compose/line.h"

#include <errno.h>
#include <string.h>

#include "supervisord/tools/setup/system/command.h"

static void add_word(struct setup_compose_line *line, const char *word, size_t length)
{
    if (line->word_count == SETUP_COMPOSE_LINE_WORDS_MAX ||
        length >= sizeof(line->text) - line->used_bytes) {
        line->is_truncated = true;
        return;
    }
    line->words[line->word_count++] = memcpy(line->text + line->used_bytes, word, length);
    line->used_bytes += length + 1;
}

static void add_each(struct setup_compose_line *line, const char *option, const char *list)
{
    while (*list != '\0') {
        const size_t length = strcspn(list, ",");

        if (option)
            add_word(line, option, strlen(option));
        add_word(line, list, length);
        list += length + (list[length] == ',');
    }
}

void setup_compose_line_add(struct setup_compose_line *line, const char *list)
{
    add_each(line, NULL, list);
}

void setup_compose_line_init(struct setup_compose_line *line, const struct setup_compose_plan *plan,
                             const char *extra_file)
{
    *line = (struct setup_compose_line){.word_count = 0};
    add_each(line, NULL,
             strcmp(plan->program, "docker") == 0 ? "docker,compose" : "docker-compose");
    add_each(line, "-p", plan->project);
    add_each(line, "--project-directory", plan->directory);
    add_each(line, "--env-file", plan->env_files);
    add_each(line, "-f", plan->files);
    if (extra_file)
        add_each(line, "-f", extra_file);
}

int setup_compose_line_run(const struct setup_compose_line *line, char **ret_output,
                           struct err *err)
{
    if (line->is_truncated)
        return err_set(err, E2BIG, "the Compose project has too many files or services");
    return setup_command_capture(line->words, ret_output, err);
}
