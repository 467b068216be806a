// For go vet and editors only. The script builds each release in a separate module.
module go_mysql_lock

go 1.21

require (
	github.com/go-sql-driver/mysql v1.5.0
	github.com/sanketplus/go-mysql-lock v0.0.7
	lockmark v0.0.0
)

replace lockmark => ../../../../../clients/sdk/go
