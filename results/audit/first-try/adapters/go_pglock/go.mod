// This file serves editors and go vet. ../../run writes its own for each release.
module adapter

go 1.21

require github.com/allisson/go-pglock/v2 v2.0.1

require (
	github.com/lib/pq v1.8.0
	lockmark v0.0.0
)

replace lockmark => ../../../../../clients/sdk/go
