using System.Text;
using System.Text.Json;
using System.Xml.Linq;

namespace ShardedKv.S3.Tests;

/// <summary>An HTTP response of a stand-in.</summary>
internal sealed record Answer(int Status, byte[] Body, params (string Name, string Value)[] Headers)
{
    /// <summary>Sends the body in chunks, as some proxies do.</summary>
    public bool HidesLength { get; init; }

    public static Answer Text(int status, string text) => new(status, Encoding.UTF8.GetBytes(text));

    public static Answer Xml(string root, params object?[] content) => Text(200, $"{new XElement(root, content)}");

    public static Answer Json(int status, object content, params (string, string)[] headers) =>
        new(status, JsonSerializer.SerializeToUtf8Bytes(content), headers);

    public static Answer Error(int status, string code, string message) =>
        Xml("Error", new XElement("Code", code), new XElement("Message", message)) with { Status = status };
}
