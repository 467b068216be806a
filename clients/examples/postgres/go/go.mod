module my_postgres_lock

go 1.21

require github.com/jackc/pgx/v5 v5.7.4
