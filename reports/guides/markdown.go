package guides

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"html"
	"html/template"
	"io/fs"
	"net/url"
	"path"
	"strings"

	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	goldmarkhtml "github.com/yuin/goldmark/v2/renderer/html"

	"quorumlab/protocols/support/lazyregexp"
)

// These patterns match parts of the HTML that goldmark writes. They cannot match inside code, where
// it has escaped every angle bracket.
var (
	// reference matches the start of a link or picture, up to the end of its URL.
	reference = lazyregexp.New(`(<a href="|<img src=")([^"]*)`)
	// heading matches a heading, with its level, its ID and its content.
	heading = lazyregexp.New(`<h([1-6]) id="([^"]*)">(.*)</h[1-6]>`)
	// tag matches any tag or comment.
	tag = lazyregexp.New(`(?s)<!--.*?-->|<[^>]*>`)
	// table matches a table.
	table = lazyregexp.New(`(?s)<table>\n<thead>\n<tr>\n<th.*?</table>`)
	// columnHeading matches the heading of a column, with its content.
	columnHeading = lazyregexp.New(`<th(?: [^>]*)?>(.*)</th>`)
	// diagram matches a block of code that draws with lines or bars, and gives what follows its first tag.
	diagram = lazyregexp.New(`<pre>(<code[^>]*>[^<]*[\x{2500}-\x{259f}])`)
	// diffBlock matches a block of code that shows a change.
	diffBlock = lazyregexp.New(`<code class="language-diff">[^<]*`)
	// changedLine matches a line that a change adds or removes.
	changedLine = lazyregexp.New(`(?m)^[-+].*`)
)

// section is the part of a document from one heading to the next, of any level.
type section struct {
	level       int
	id, heading string
	// text has no markup.
	text  string
	links []*page
}

// renderMarkdown fills a page with the Markdown document text. The files that the document links to
// are added to the site.
func (p *publisher) renderMarkdown(document *page, text []byte) error {
	tree := parser.New(parser.WithExtensions(extension.NewTableParser()), parser.WithAutoHeadingID()).Parse(text)
	renderer := goldmarkhtml.New(
		goldmarkhtml.WithExtensions(extension.NewTableHTMLRenderer()),
		goldmarkhtml.WithUnsafe(), // The documents are our own, and have img tags.
	)
	var rendered strings.Builder
	err := renderer.Render(&rendered, text, tree)
	var body strings.Builder
	for _, part := range splitAtHeadings(rendered.String()) {
		s := parseSection(part)
		body.WriteString(reference().ReplaceAllStringFunc(part, func(match string) string {
			parts := reference().FindStringSubmatch(match)
			address, target, targetErr := p.resolve(document, html.UnescapeString(parts[2]), strings.HasPrefix(match, "<img"))
			if err = cmp.Or(err, targetErr); target != nil {
				s.links = append(s.links, target)
			}
			return parts[1] + html.EscapeString(address)
		}))
		if s.level == 1 {
			document.Title = s.heading
		}
		document.sections = append(document.sections, s)
	}
	marked := diffBlock().ReplaceAllStringFunc(body.String(), markChangedLines)
	marked = diagram().ReplaceAllString(marked, `<pre class="diagram">$1`)
	document.Body = template.HTML(table().ReplaceAllStringFunc(marked, labelCells))
	return err
}

// splitAtHeadings cuts HTML before each heading.
func splitAtHeadings(body string) []string {
	var parts []string
	start := 0
	for _, match := range heading().FindAllStringIndex(body, -1) {
		if match[0] > start {
			parts, start = append(parts, body[start:match[0]]), match[0]
		}
	}
	return append(parts, body[start:])
}

// parseSection returns the section for a part of splitAtHeadings, without its links.
func parseSection(part string) section {
	match := heading().FindStringSubmatch(part)
	if match == nil {
		return section{text: plainText(part)}
	}
	return section{level: int(match[1][0] - '0'), id: match[2], heading: plainText(match[3]), text: plainText(part[len(match[0]):])}
}

// plainText returns the words of a piece of HTML, on one line.
func plainText(markup string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tag().ReplaceAllString(markup, ""))), " ")
}

// labelCells gives each cell of a table the heading of its column, which a phone shows beside it.
func labelCells(markup string) string {
	columns := columnHeading().FindAllStringSubmatch(markup, -1)
	cells := strings.Split(markup, "<td")
	for i, cell := range cells[1:] { // goldmark gives each row as many cells as there are columns.
		cells[i+1] = ` data-label="` + html.EscapeString(plainText(columns[i%len(columns)][1])) + `"` + cell
	}
	return strings.Join(cells, "<td")
}

// resolve converts the address of a link or image in a document to a URL for its page. A relative link
// leads to the page of its target, which is returned too. A local image becomes a data: URL, because the
// pages must not load other files.
func (p *publisher) resolve(document *page, address string, isPicture bool) (string, *page, error) {
	parsed, err := url.Parse(address)
	if err != nil || parsed.IsAbs() || parsed.Path == "" {
		return address, nil, err
	}
	target := path.Join(path.Dir(document.source), parsed.Path)
	if !isPicture {
		linked, err := p.publish(target)
		if err != nil {
			return "", nil, err
		}
		parsed.Path = document.Root() + linked.Path
		return parsed.String(), linked, nil
	}
	if path.Ext(target) != ".svg" {
		return "", nil, fmt.Errorf("the picture %s must be an SVG file", address)
	}
	picture, err := fs.ReadFile(p.source, target)
	return "data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString(picture), nil, err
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
