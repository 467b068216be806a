module redsync_loop

go 1.19
