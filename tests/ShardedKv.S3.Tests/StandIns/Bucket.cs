using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;

namespace ShardedKv.S3.Tests;

/// <summary>A versioned bucket with Object Lock and unsorted listings, which counts its requests.</summary>
[SuppressMessage("Security", "CA5351", Justification = "The protocol prescribes MD5.")]
internal sealed class Bucket
{
    private readonly Dictionary<string, SortedList<int, byte[]>> _uploads = [];

    public string Name { get; set; } = "backups";

    /// <summary>Such a bucket has no Object Lock, and refuses Content-MD5.</summary>
    public bool IsDirectoryBucket { get; set; }

    /// <summary>The last version of each key. Null is a delete marker.</summary>
    public ConcurrentDictionary<string, byte[]?> Versions { get; } = new();

    public string[] Keys =>
        [.. Versions.Where(file => file.Value is not null).Select(file => file.Key).Order(StringComparer.Ordinal)];

    /// <summary>The operation of each request, and its key or prefix.</summary>
    public ConcurrentQueue<(string Operation, string Key)> Requests { get; } = new();

    /// <summary>Delete markers take up room in a page, so a page can be empty without being the last.</summary>
    public int PageKeys { get; set; } = 1000;

    /// <summary>If it is set, it answers batch deletes, and deleting a missing file is an error, as at Google.
    /// </summary>
    public Answer? WithoutBatches { get; set; }

    public Predicate<string> DeniesDeleting { get; set; } = _ => false;

    public int CountOf(string operation) => Requests.Count(request => request.Operation == operation);

    public Answer AnswerTo(HttpRequest request, byte[] body)
    {
        var path = request.Path.Value!.Split('/', 3);
        var (key, query) = (path.ElementAtOrDefault(2) ?? "", request.Query);
        var operation = request.Method switch
        {
            "GET" => key.Length == 0 ? "List" : "Get",
            "PUT" => query.ContainsKey("uploadId") ? "Part" : "Put",
            "POST" when query.ContainsKey("delete") => "DeleteBatch",
            "POST" => query.ContainsKey("uploads") ? "Begin" : "Complete",
            "DELETE" => query.ContainsKey("uploadId") ? "Abort" : "Delete",
            _ => request.Method,
        };
        Requests.Enqueue((operation, key + query["prefix"]));
        return operation switch
        {
            _ when path[1] != Name => Answer.Error(404, "NoSuchBucket", "There is no such bucket."),
            "Put" or "Part" or "DeleteBatch" when ChecksumFault(request, body) is { } fault => fault,
            "List" => List(query),
            "Get" => Get(key, request.GetTypedHeaders().Range!.Ranges.Single()),
            "Put" => Put(key, body),
            "Begin" or "Part" or "Complete" or "Abort" => Upload(operation, key, query, body),
            "DeleteBatch" => WithoutBatches ?? DeleteBatch(body),
            "Delete" => Delete(key, query.ContainsKey("versionId")),
            _ => Answer.Error(501, "NotImplemented", "The stand-in does not know this request."),
        };
    }

    private static int NumberOf(string? text) => int.Parse(text ?? "0", CultureInfo.InvariantCulture);

    private static Answer Stored(byte[] content) =>
        new(200, [], ("ETag", $"\"{Convert.ToHexStringLower(MD5.HashData(content))}\""));

    private Answer? ChecksumFault(HttpRequest request, byte[] body)
    {
        var md5 = $"{request.Headers.ContentMD5}";
        if (IsDirectoryBucket)
        {
            return md5.Length == 0 ? null : Answer.Error(501, "NotImplemented", "This bucket takes no Content-MD5.");
        }

        if (request.Headers.Keys.Any(name => name.Contains("checksum", StringComparison.OrdinalIgnoreCase)))
        {
            return Answer.Error(400, "InvalidArgument", "Like many compatible servers, it knows no newer checksums.");
        }

        return md5 == Convert.ToBase64String(MD5.HashData(body))
            ? null
            : Answer.Error(400, "InvalidRequest", "Object Lock requires the right Content-MD5.");
    }

    private Answer List(IQueryCollection query)
    {
        static string PlaceOf(string key) => Convert.ToHexString(MD5.HashData(System.Text.Encoding.UTF8.GetBytes(key)));

        var size = query.ContainsKey("max-keys") ? NumberOf(query["max-keys"]) : PageKeys;
        var rest = Versions.Where(file => file.Key.StartsWith($"{query["prefix"]}", StringComparison.Ordinal))
            .Select(file => (Place: PlaceOf(file.Key), file.Key, Content: file.Value))
            .Where(file => string.CompareOrdinal(file.Place, $"{query["continuation-token"]}") > 0)
            .OrderBy(file => file.Place, StringComparer.Ordinal)
            .ToList();
        return Answer.Xml(
            "ListBucketResult",
            new XElement("Name", Name),
            new XElement("IsTruncated", rest.Count > size),
            rest.Count > size ? new XElement("NextContinuationToken", rest[size - 1].Place) : null,
            rest.Take(size).Where(file => file.Content is not null).Select(file =>
                new XElement("Contents", new XElement("Key", file.Key), new XElement("Size", file.Content!.Length))));
    }

    private Answer Get(string key, Microsoft.Net.Http.Headers.RangeItemHeaderValue range)
    {
        if (Versions.GetValueOrDefault(key) is not { } content)
        {
            return Answer.Error(404, "NoSuchKey", "There is no such key.");
        }

        var (first, end) = ((int)range.From!.Value, (int)Math.Min(range.To!.Value + 1, content.Length));
        return first < end
            ? new Answer(206, content[first..end], ("Content-Range", $"bytes {first}-{end - 1}/{content.Length}"))
            : Answer.Error(416, "InvalidRange", "The range is outside the file.");
    }

    private Answer Put(string key, byte[] content) => Stored(Versions[key] = content);

    private Answer Upload(string operation, string key, IQueryCollection query, byte[] body)
    {
        switch (operation)
        {
            case "Begin":
                _uploads[key] = [];
                return Answer.Xml("InitiateMultipartUploadResult", new XElement("UploadId", "upload"));
            case "Part":
                return Stored(_uploads[key][NumberOf(query["partNumber"])] = body);
            case "Complete":
                Versions[key] = [.. _uploads[key].Values.SelectMany(part => part)];
                return Answer.Xml("CompleteMultipartUploadResult", new XElement("Key", key));
            default:
                _uploads.Remove(key);
                return new Answer(204, []);
        }
    }

    private Answer DeleteBatch(byte[] body)
    {
        var files = XElement.Load(new MemoryStream(body)).Elements().Where(file => file.Name.LocalName == "Object")
            .Select(file => file.Elements().ToDictionary(field => field.Name.LocalName, field => field.Value))
            .ToList();
        if (files.Count is 0 or > 1000)
        {
            return Answer.Error(400, "MalformedXML", "A batch has 1 to 1,000 keys.");
        }

        var errors =
            from file in files
            where Delete(file["Key"], file.ContainsKey("VersionId")).Status != 204
            select new XElement(
                "Error",
                new XElement("Key", file["Key"]),
                new XElement("Code", "AccessDenied"),
                new XElement("Message", "Access Denied"));
        return Answer.Xml("DeleteResult", errors);
    }

    private Answer Delete(string key, bool namesVersion)
    {
        if (namesVersion || DeniesDeleting(key))
        {
            return Answer.Error(403, "AccessDenied", "Access Denied");
        }

        if (WithoutBatches is not null && Versions.GetValueOrDefault(key) is null)
        {
            return Answer.Error(404, "NoSuchKey", "There is no such key.");
        }

        Versions[key] = null;
        return new Answer(204, []);
    }
}
