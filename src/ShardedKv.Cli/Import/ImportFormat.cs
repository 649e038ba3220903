namespace ShardedKv.Cli.Import;

/// <summary>The kinds of file that <c>skv import</c> reads.</summary>
internal enum ImportFormat
{
    Csv,

    /// <summary>Objects with or without a list around them, whose keys and values are text.</summary>
    Json,

    /// <summary>Keys and values are base64.</summary>
    Etcd,

    /// <summary>Keys are text, and values are base64.</summary>
    Consul,
}
