/* What the writer needs of files.c. */
#pragma once

#include "storage/files.h"

/* Deletes the files that `list` has given up.  What stays is tried again with the next list. */
void store_files_remove_unlisted(const struct store_files *f, const struct store_list *list);
