package site

import "quorumlab/scenarios/spec"

// GuidesFolder is the folder of the site that holds the pages of the documents and of the source files.
const GuidesFolder = "docs"

// CodeURL returns the URL that shows a function in its source file, relative to the site's folder.
func CodeURL(f spec.Function) string { return GuidesFolder + "/" + f.File + ".html#" + f.Function }
