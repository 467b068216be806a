module lockmark

go 1.13
