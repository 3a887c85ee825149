package bucket

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// The SDK lists blobs only in its package container, which links Apache Arrow and runs its initialisers at
// the start of every command. So a page is asked for with a plain GET, and decoded here.

// azureDirectory is the resource type of a directory. Only an account with a hierarchical namespace has
// directories. It lists them like blobs, and keeps them when their last blob is removed.
const azureDirectory = "directory"

// azurePage is an answer to List Blobs.
type azurePage struct {
	XMLName    xml.Name     `xml:"EnumerationResults"`
	Blobs      []azureEntry `xml:"Blobs>Blob"`
	Prefixes   []azureEntry `xml:"Blobs>BlobPrefix"`
	NextMarker string
}

type azureEntry struct {
	Name struct {
		Text    string `xml:",chardata"`
		Encoded bool   `xml:",attr"` // with percent signs, since XML lacks one of its characters
	}
	Bytes        int64  `xml:"Properties>Content-Length"`
	ResourceType string `xml:"Properties>ResourceType"`
}

func (a *azure) list(ctx context.Context, folder string) (objects []Object, err error) {
	err = a.walk(ctx, folder, url.Values{}, func(name string, entry azureEntry) bool {
		if entry.ResourceType != azureDirectory && validName(name) {
			objects = append(objects, Object{Name: name, Bytes: entry.Bytes})
		}
		return true
	})
	return objects, err
}

func (a *azure) folders(ctx context.Context, folder string) (names []string, err error) {
	var directories []string
	err = a.walk(ctx, folder, url.Values{"delimiter": {"/"}}, func(name string, entry azureEntry) bool {
		switch name, isFolder := strings.CutSuffix(strings.TrimPrefix(name, slashed(folder)), "/"); {
		case !isFolder || !validName(name):
		case entry.ResourceType == azureDirectory:
			directories = append(directories, name)
		default:
			names = append(names, name)
		}
		return true
	})
	for i := 0; i < len(directories) && err == nil; i++ { // A directory is a folder only with a blob below it.
		few := url.Values{"maxresults": {"100"}}
		err = a.walk(ctx, slashed(folder)+directories[i], few, func(_ string, entry azureEntry) bool {
			if entry.ResourceType != azureDirectory {
				names = append(names, directories[i])
			}
			return entry.ResourceType == azureDirectory
		})
	}
	return names, err
}

// walk passes the entries below a folder to yield until that returns false. Each page has retries of its own.
func (a *azure) walk(
	ctx context.Context, folder string, query url.Values, yield func(name string, entry azureEntry) bool,
) error {
	prefix := a.prefix + slashed(folder)
	maps.Copy(query, a.sas)
	maps.Copy(query, url.Values{"restype": {"container"}, "comp": {"list"}})
	if prefix != "" {
		query.Set("prefix", prefix)
	}
	for listed := 0; ; {
		page, err := a.page(ctx, query)
		if err != nil {
			return err
		}
		for _, entry := range slices.Concat(page.Blobs, page.Prefixes) {
			key := entry.Name.Text
			if decoded, err := url.PathUnescape(key); entry.Name.Encoded && err == nil {
				key = decoded
			}
			if !strings.HasPrefix(key, prefix) {
				return errOutside(key)
			}
			if !yield(key[len(a.prefix):], entry) {
				return nil
			}
		}
		// A page may be empty and still have a successor. It counts too, so that every listing ends.
		switch listed += max(1, len(page.Blobs)+len(page.Prefixes)); {
		case listed > maxListed:
			return errTooMany
		case page.NextMarker == "":
			return nil
		case page.NextMarker == query.Get("marker"):
			return errors.New("the service repeats a page of the listing")
		}
		query.Set("marker", page.NextMarker)
	}
}

func (a *azure) page(ctx context.Context, query url.Values) (page azurePage, err error) {
	err = a.get(ctx, a.container+"?"+s3utils.QueryEncode(query), 0, 0, func(resp *http.Response) error {
		text, err := io.ReadAll(io.LimitReader(resp.Body, maxPageBytes))
		if page = (azurePage{}); err == nil && xml.Unmarshal(text, &page) != nil {
			return errForeign(resp.StatusCode)
		}
		return err
	})
	return page, err
}
