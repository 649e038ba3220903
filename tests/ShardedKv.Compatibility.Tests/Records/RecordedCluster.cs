using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace ShardedKv.Compatibility.Tests.Records;

/// <summary>What a cluster of a release knew when it ended, and the questions that show whether a later build knows it too. Each answer is a list of what differs.</summary>
internal sealed class RecordedCluster(string folder)
{
    private readonly RecordedKey[] _keys = [.. Lines(folder, "keys.tsv").Select(RecordedKey.Parse)];

    /// <summary>Every key, asked of the nodes in turn: its value and revision, or that it is absent.</summary>
    public async Task<IReadOnlyList<string>> DifferentKeysAsync(HttpClient http, IReadOnlyList<Uri> nodes)
    {
        Assert.NotEmpty(_keys);
        var different = new List<string>();
        foreach (var (at, key) in _keys.Index())
        {
            using var answer = await http.GetAsync(NodeAddress.Of(nodes[at % nodes.Count], key.Target));
            var found = answer.StatusCode switch
            {
                HttpStatusCode.OK => key with
                {
                    Revision = answer.Headers.ETag?.Tag ?? "",
                    Hash = Convert.ToHexStringLower(SHA256.HashData(await answer.Content.ReadAsByteArrayAsync())),
                },
                HttpStatusCode.NotFound => key with { Revision = "", Hash = "" },
                _ => key with { Revision = answer.StatusCode.ToString() },
            };
            if (found != key)
            {
                different.Add($"{key} is now {found}");
            }
        }

        return different;
    }

    /// <summary>Sends every write again under its Idempotency-Key: the first answer must come, and nothing may change.</summary>
    /// <remarks>The records of level 24 expect a refusal for their transaction, as upgrades.md says.</remarks>
    public async Task<IReadOnlyList<string>> DifferentRepeatsAsync(HttpClient http, IReadOnlyList<Uri> nodes)
    {
        RecordedWrite[] writes = [.. Lines(folder, "writes.tsv").Select(RecordedWrite.Parse)];
        Assert.NotEmpty(writes);
        var different = new List<string>();
        foreach (var (at, write) in writes.Index())
        {
            using var request = new HttpRequestMessage(new HttpMethod(write.Method), NodeAddress.Of(nodes[at % nodes.Count], write.Target))
            {
                Content = new ByteArrayContent(Encoding.UTF8.GetBytes(write.Body)),
            };
            request.Headers.Add("Idempotency-Key", write.Key);
            if (write.Header.Split(": ") is [var name, var value])
            {
                request.Headers.TryAddWithoutValidation(name, value);
            }

            using var answer = await http.SendAsync(request);
            var body = await answer.Content.ReadAsByteArrayAsync();
            if (answer.StatusCode != write.Status || (answer.Headers.ETag?.Tag ?? "") != write.Tag || !IsSame(write.Answer, body))
            {
                different.Add($"{write} with {Encoding.UTF8.GetString(write.Answer)} is now {answer.StatusCode} {answer.Headers.ETag} {Encoding.UTF8.GetString(body)}");
            }
        }

        return different;
    }

    /// <summary>The shard map of every configuration that was published, and that it is the latest still.</summary>
    public async Task<IReadOnlyList<string>> DifferentConfigurationsAsync(HttpClient http, Uri node)
    {
        var different = new List<string>();
        var number = 0;
        foreach (var line in Lines(folder, "configurations.jsonl"))
        {
            var expected = JsonNode.Parse(line)!;
            number = expected["number"]!.GetValue<int>();
            var found = await http.GetStringAsync(NodeAddress.Of(node, string.Create(CultureInfo.InvariantCulture, $"/v1/controller/query?number={number}")));
            if (!JsonSubset.Holds(expected, JsonNode.Parse(found)))
            {
                different.Add($"{line} is now {found}");
            }
        }

        var latest = JsonNode.Parse(await http.GetStringAsync(NodeAddress.Of(node, "/v1/controller/query")))!["number"]!.GetValue<int>();
        return latest == number ? different : [.. different, $"configuration {number} was the latest, and now {latest} is"];
    }

    /// <summary>A session that has read every key goes on by its token.</summary>
    public async Task<HttpStatusCode> ReadInSessionAsync(HttpClient http, Uri node)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, NodeAddress.Of(node, _keys[0].Target + "?read=session"));
        request.Headers.Add("Session-Token", Lines(folder, "session-token").Single());
        using var answer = await http.SendAsync(request);
        return answer.StatusCode;
    }

    private static string[] Lines(string folder, string name) => File.ReadAllLines(Path.Combine(folder, name));

    private static bool IsSame(byte[] expected, byte[] actual) =>
        JsonSubset.Read(expected) is { } known ? JsonSubset.Holds(known, JsonSubset.Read(actual)) : expected.AsSpan().SequenceEqual(actual);
}
