/* Drafts of files that users name, or that several processes may write at once.
 *
 * A draft lies in a folder of its own, .tandem-draft-XXXXXX, beside the final name.
 *
 * 1. No other name is created, changed or removed, so a user's FILE.new is safe.  What a writer
 *    puts beside its draft, such as SQLite's journal, is in that folder too.
 * 2. Two writers of one name never share a draft.
 * 3. A writer locks a file in its folder.  The folder of one that was killed is not locked,
 *    and the same user's next draft in that place removes it. */
#pragma once

#define TD_DRAFT_PATH_BYTES 4096u

struct td_draft {
    char path[TD_DRAFT_PATH_BYTES]; /* for the caller to create; leaves room for a short suffix */
    int lock;                       /* its descriptor */
};

/* Makes the folder for a draft of the file `path`.  Returns 0, after which the caller calls
 * td_draft_end, or -1 with errno. */
int td_draft_begin(struct td_draft *d, const char *path);
/* Gives the draft, which the caller has synced, the name `path`, and syncs that name.  Returns 0,
 * or -1 with errno: EEXIST if something has the name, which then stays. */
int td_draft_publish(const struct td_draft *d, const char *path);
/* Removes the folder with all that is still in it, and leaves errno as it is. */
void td_draft_end(struct td_draft *d);
