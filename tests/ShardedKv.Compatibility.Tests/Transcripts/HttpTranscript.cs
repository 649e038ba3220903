using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using ShardedKv.Compatibility.Tests.Records;

namespace ShardedKv.Compatibility.Tests.Transcripts;

/// <summary>
/// Requests with what came back. Lines after "> " are a request: method and target, headers, an empty line, the body. Lines after "&lt; " are its answer in the same
/// order: the status, the headers that a client relies on, an empty line and the body, of which a JSON object may have got more members. Other lines are comments.
/// Binary bodies are written in hexadecimal.
/// </summary>
internal static class HttpTranscript
{
    private const string BinaryType = "Content-Type: application/x-protobuf";
    private const int AttemptsMax = 20;

    /// <returns>The requests that were answered otherwise, with the answer.</returns>
    public static async Task<IReadOnlyList<string>> DifferencesAsync(string text, HttpClient http, Uri node)
    {
        var calls = text.Split("\n\n").Select(part => part.Split('\n')).Where(lines => lines.Any(line => line.StartsWith('>'))).ToArray();
        Assert.NotEmpty(calls);
        var different = new List<string>();
        foreach (var call in calls)
        {
            var (asked, expected) = (Message.Of(call, '>'), Message.Of(call, '<'));
            using var answer = await SendAsync(http, asked, node, expected.First == "503" ? 1 : AttemptsMax);
            var found = new Message(
                ((int)answer.StatusCode).ToString(CultureInfo.InvariantCulture),
                [.. answer.Headers.Concat(answer.Content.Headers).Select(header => $"{header.Key}: {string.Join(", ", header.Value)}")],
                asked.Headers.Contains(BinaryType)
                    ? Convert.ToHexString(await answer.Content.ReadAsByteArrayAsync())
                    : await answer.Content.ReadAsStringAsync());
            if (!found.Answers(expected))
            {
                different.Add($"{asked.First}\n{found}");
            }
        }

        return different;
    }

    /// <summary>Like any client, it repeats what has done nothing. A cut is abandoned if the machine is busy.</summary>
    private static async Task<HttpResponseMessage> SendAsync(HttpClient http, Message asked, Uri node, int attempts)
    {
        using var request = Request(asked, node);
        var answer = await http.SendAsync(request);
        if (attempts == 1
            || answer is not { StatusCode: HttpStatusCode.ServiceUnavailable, Headers.RetryAfter.Delta: { } pause })
        {
            return answer;
        }

        answer.Dispose();
        await Task.Delay(pause);
        return await SendAsync(http, asked, node, attempts - 1);
    }

    private static HttpRequestMessage Request(Message message, Uri node)
    {
        var space = message.First.IndexOf(' ', StringComparison.Ordinal);
        var request = new HttpRequestMessage(new HttpMethod(message.First[..space]), NodeAddress.Of(node, message.First[(space + 1)..]));
        if (message.Body is { } body)
        {
            request.Content = new ByteArrayContent(
                message.Headers.Contains(BinaryType) ? Convert.FromHexString(body) : Encoding.UTF8.GetBytes(body));
        }

        foreach (var header in message.Headers)
        {
            var colon = header.IndexOf(':', StringComparison.Ordinal);
            HttpHeaders headers = header == BinaryType ? request.Content!.Headers : request.Headers;
            Assert.True(headers.TryAddWithoutValidation(header[..colon], header[(colon + 2)..]), header);
        }

        return request;
    }

    private sealed record Message(string First, IReadOnlyList<string> Headers, string? Body)
    {
        public static Message Of(string[] call, char mark)
        {
            var lines = call.Where(line => line.StartsWith(mark)).Select(line => line[1..].TrimStart(' ')).ToArray();
            var end = Array.IndexOf(lines, "");
            return end < 0 ? new Message(lines[0], lines[1..], null) : new Message(lines[0], lines[1..end], string.Join('\n', lines[(end + 1)..]));
        }

        public bool Answers(Message expected) =>
            First == expected.First
            && expected.Headers.All(pattern => Headers.Any(header => Wildcard.Matches(pattern, header)))
            && (expected.Body is not { } body || IsSame(body, Body!));

        public override string ToString() => $"{First}\n{string.Join('\n', Headers)}\n\n{Body}";

        private static bool IsSame(string expected, string actual) =>
            JsonSubset.Read(Encoding.UTF8.GetBytes(expected)) is { } known
                ? JsonSubset.Holds(known, JsonSubset.Read(Encoding.UTF8.GetBytes(actual)))
                : Wildcard.Matches(expected, actual);
    }
}
