package guides

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"html"
	"io/fs"
	"net/url"
	"path"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	goldmarkhtml "github.com/yuin/goldmark/renderer/html"

	"quorumlab/protocols/support/lazyregexp"
)

// These patterns match parts of the HTML that goldmark writes. They cannot match inside code, where
// it has escaped every angle bracket.
var (
	// reference matches the start of a link or picture, up to the end of its URL.
	reference = lazyregexp.New(`(<a href="|<img src=")([^"]*)`)
	// firstHeading matches the title of a document.
	firstHeading = lazyregexp.New(`<h1[^>]*>(.*)</h1>`)
	// tag matches any tag.
	tag = lazyregexp.New(`<[^>]*>`)
	// diffBlock matches a block of code that shows a change.
	diffBlock = lazyregexp.New(`<code class="language-diff">[^<]*`)
	// changedLine matches a line that a change adds or removes.
	changedLine = lazyregexp.New(`(?m)^[-+].*`)
)

// renderMarkdown converts a Markdown document to HTML, and returns its title too. name is the
// document's path, and text is its content. The files that the document links to are added to the
// site.
func (p *publisher) renderMarkdown(name string, text []byte) (title, body string, err error) {
	markdown := goldmark.New(
		goldmark.WithExtensions(extension.Table),
		goldmark.WithParserOptions(parser.WithAutoHeadingID()),
		goldmark.WithRendererOptions(goldmarkhtml.WithUnsafe()), // The documents are our own, and have img tags.
	)
	var rendered bytes.Buffer
	if err := markdown.Convert(text, &rendered); err != nil {
		return "", "", err
	}
	body = reference().ReplaceAllStringFunc(rendered.String(), func(match string) string {
		parts := reference().FindStringSubmatch(match)
		target, targetErr := p.resolve(name, html.UnescapeString(parts[2]), strings.HasPrefix(match, "<img"))
		err = cmp.Or(err, targetErr)
		return parts[1] + html.EscapeString(target)
	})
	title = name
	if heading := firstHeading().FindStringSubmatch(body); heading != nil {
		title = html.UnescapeString(tag().ReplaceAllString(heading[1], ""))
	}
	return title, diffBlock().ReplaceAllStringFunc(body, markChangedLines), err
}

// resolve converts the target of a Markdown link or image, `address`, to a URL for the generated
// web page. `name` is the path of the Markdown file. A relative link leads to the page generated
// for its target. A local image becomes a data: URL, because the pages must not load other files.
func (p *publisher) resolve(name, address string, isPicture bool) (string, error) {
	parsed, err := url.Parse(address)
	if err != nil || parsed.IsAbs() || parsed.Path == "" {
		return address, err
	}
	target := path.Join(path.Dir(name), parsed.Path)
	if !isPicture {
		parsed.Path, err = p.link(name, target)
		return parsed.String(), err
	}
	if path.Ext(target) != ".svg" {
		return "", fmt.Errorf("the picture %s must be an SVG file", address)
	}
	picture, err := fs.ReadFile(p.source, target)
	return "data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString(picture), err
}

// markChangedLines highlights a diff in an HTML code block. It wraps each added line in <ins>, and
// each removed line in <del>.
func markChangedLines(block string) string {
	openingTag, lines, _ := strings.Cut(block, ">")
	return openingTag + ">" + changedLine().ReplaceAllStringFunc(lines, func(line string) string {
		if line[0] == '+' {
			return "<ins>" + line + "</ins>"
		}
		return "<del>" + line + "</del>"
	})
}
