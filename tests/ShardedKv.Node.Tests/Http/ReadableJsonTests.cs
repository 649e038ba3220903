using System.Text;
using System.Text.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public class ReadableJsonTests
{
    [Fact]
    public async Task A_problem_prints_quotes_as_they_are()
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await served.AskAsync("GET /v1/kv/k?foo=1 HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Contains("\"detail\":\"'foo' is not a valid parameter;", answer.Body, StringComparison.Ordinal);
    }

    /// <summary>A page that shows the text must not run it.</summary>
    [Fact]
    public void What_could_end_a_script_is_escaped_and_reads_back_the_same()
    {
        const string detail = "</script><b a='1'>\"\\\n\u2028 & more, auf Deutsch: \u00fc";
        var body = new Problem(ProblemTypes.Malformed, detail).Body;

        var text = Encoding.UTF8.GetString(body.Span);
        Assert.DoesNotContain(text, letter => letter is '<' or '>' or '&' or '\n' or '\u2028');
        Assert.Contains("a='1'", text, StringComparison.Ordinal);
        Assert.Contains("\u00fc", text, StringComparison.Ordinal);
        Assert.Equal(detail, JsonDocument.Parse(body).RootElement.GetProperty("detail").GetString());
    }
}
