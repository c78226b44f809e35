#include "home/log.h"

#include <string.h>

void node_log_init(struct td_log *log, const struct node_config *options, struct td_log_sink sink)
{
    enum td_log_level level;
    if (td_log_level_parse(&level, node_config_text(options, NODE_OPT_LOG_LEVEL)) != TD_OK)
        level = TD_LOG_INFO; /* the option admits the four names alone */
    const char *name = node_config_text(options, NODE_OPT_NODE_NAME);
    bool json = strcmp(node_config_text(options, NODE_OPT_LOG_FORMAT), "json") == 0;
    td_log_init(log, level, json ? TD_LOG_JSON : TD_LOG_TEXT, name[0] == '\0' ? NULL : name,
                td_clock_system(), sink);
}

static void put_line(void *stream, const char *line, size_t line_bytes)
{
    fwrite(line, 1, line_bytes, stream);
    fflush(stream);
}

struct td_log_sink node_log_sink_stream(FILE *stream)
{
    return (struct td_log_sink){.put = put_line, .ctx = stream};
}
