namespace ShardedKv.Node.Http;

/// <summary>The whole interface in OpenAPI 3.1, for tools. It is written by hand: targets are read from their raw text, so no routes are declared from which it could be made.</summary>
internal static class OpenApiText
{
    private static readonly Lazy<byte[]> Text = new(Read);

    public static ReadOnlyMemory<byte> Utf8 => Text.Value;

    private static byte[] Read()
    {
        using var stream = typeof(OpenApiText).Assembly.GetManifestResourceStream("ShardedKv.Node.openapi.json")!;
        var text = new byte[stream.Length];
        stream.ReadExactly(text);
        return text;
    }
}
