package labtest

var CheckIn = checkIn
