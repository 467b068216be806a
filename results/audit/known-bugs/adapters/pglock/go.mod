// For go vet and editors only. The script builds each release in a separate module.
module pglock

go 1.21

require (
	cirello.io/pglock v1.13.0
	github.com/jackc/pgx/v5 v5.7.1
	github.com/lib/pq v1.10.7
	lockmark v0.0.0
)

require (
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/jackc/puddle/v2 v2.2.2 // indirect
	golang.org/x/crypto v0.27.0 // indirect
	golang.org/x/sync v0.8.0 // indirect
	golang.org/x/text v0.18.0 // indirect
)

replace lockmark => ../../../../../clients/sdk/go
