"""The check of the site's links finds what a browser could not open once the site is published."""

from docs.site_links import broken_links


def test_missing_files_and_anchors_and_files_outside_the_site_are_found(tmp_path):
    site = tmp_path / "site"
    (site / "studies").mkdir(parents=True)
    (tmp_path / "unpublished.svg").touch()
    (site / "a figure.svg").touch()
    (site / "index.html").write_text('<h1 id="results">Results</h1><img src="lost.svg">')
    good = ["#", "#own", "../index.html#results", "../a%20figure.svg?v=1", "https://example.org/a", "data:,a"]
    bad = ["#results", "../index.html#own", "index.html", "/index.html", "../../unpublished.svg", "../studies/"]
    links = "".join(f'<a href="{link}">a link</a>' for link in good + bad)
    (site / "studies/page.html").write_text(f'<p id="own">{links}</p>')
    assert set(broken_links(site)) == {"index.html: lost.svg", *(f"studies/page.html: {link}" for link in bad)}
