package labtest

var CheckIn, ExploreIn = checkIn, exploreIn
