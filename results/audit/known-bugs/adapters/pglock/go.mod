// For go vet and editors only. The script builds each release in a separate module.
module pglock

go 1.21

require (
	cirello.io/pglock v1.13.0
	github.com/lib/pq v1.10.7
	lockmark v0.0.0
)

replace lockmark => ../../../../../clients/sdk/go
