package guides

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"html/template"
)

//go:embed search.js
var searchScript string

// indexEntry is a section as search.js reads it.
type indexEntry struct {
	// URL is relative to the page of the search.
	URL     string `json:"url"`
	Reader  string `json:"reader"`
	Page    string `json:"page"`
	Heading string `json:"heading"`
	Text    string `json:"text"`
}

// searchIndex returns the sections of the documents as JSON, compressed with gzip and encoded in base64. It becomes
// a part of the page of the search, because a page that is opened from the disk cannot fetch a file.
func searchIndex(documents []*page) template.HTML {
	var entries []indexEntry
	for _, document := range documents {
		for _, s := range document.sections {
			entry := indexEntry{URL: "../" + document.Path, Page: document.Title, Text: s.text}
			if document.Reader != nil {
				entry.Reader = document.Reader.Title
			}
			if s.level > 1 {
				entry.URL, entry.Heading = entry.URL+"#"+s.id, s.heading
			}
			entries = append(entries, entry)
		}
	}
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	json.NewEncoder(packer).Encode(entries) // Writing strings to memory cannot fail.
	packer.Close()
	return template.HTML(base64.StdEncoding.EncodeToString(packed.Bytes()))
}
