module memory_lock

go 1.13

require lockmark v0.0.0

replace lockmark => ../go
