package command

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"quorumlab/reports/guides"
	"quorumlab/tui/command/internal/cli"
)

// TestManualInABrowser opens the manual from the disk, as in the archive of a release, and on a phone.
func TestManualInABrowser(t *testing.T) {
	b := newBrowser(t)
	folder := t.TempDir()
	pages, err := guides.Pages(os.DirFS("../.."), nil)
	if err == nil {
		err = cli.WriteFiles(folder, pages)
	}
	if err != nil {
		t.Fatal(err)
	}
	b.screen(360, 740, false, "screen")
	for page, content := range pages {
		if strings.Contains(string(content), "<table>") || page == "docs/contents.html" {
			b.open("file://" + folder + "/" + page)
			b.expect(`[...document.querySelectorAll("html, table, pre:not(.diagram)")].every((e) => e.scrollWidth <= Math.min(e.clientWidth, 360))`)
			sound(t, b, page)
		}
	}

	search := func(query string) {
		b.open("file://" + folder + "/docs/network/server/index.html")
		b.tabTo("[name=q]")
		b.press(append(strings.Split(query, ""), keyEnter)...)
		b.waitFor(`document.querySelector("#outcome")?.innerText`)
		sound(t, b, query)
	}
	search("secure certificates")
	b.shows("#results mark", "[Cc]ertificate|[Ss]ecure")
	b.press(keyEnter, keyEnter) // The first goes to the best result, and the second follows it.
	b.waitFor(`document.querySelector(":target")`)
	b.expect(`location.href.endsWith("/runbooks/secure.html#certificates")`)
	b.call(http.MethodPost, "/back", map[string]any{}, nil)
	b.shows("#outcome", "“secure certificates”")

	search("<img src=x> (qqq")
	b.shows("#outcome", "Nothing was found")
	b.expect(`document.querySelector("#outcome").innerText.includes("<img src=x> (qqq") && !document.querySelector("img, #results li")`)
}
