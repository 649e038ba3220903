using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("KeySizes", "Keys with the sizes of their values.")]
internal sealed class KeySizesDocument
{
    [Field("The keys.")]
    [JsonRequired]
    public KeySizeDocument[] Keys { get; set; } = [];

    [Field("Pass this as `after64` to go on. Absent when all keys were examined.")]
    public Base64Bytes? Next64 { get; set; }

    [Field("Wait for so many milliseconds before you go on, to leave the cluster to its clients.")]
    public long? PauseMs { get; set; }
}

[Document("KeySize", "A key, in `key` or `key64`, with the size of its value.")]
internal sealed class KeySizeDocument
{
    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The key's shard.")]
    [JsonRequired]
    public int Shard { get; set; }

    [Field("The length of the value in bytes.", Minimum = 0)]
    [JsonRequired]
    public long Bytes { get; set; }

    [Field("The value's revision.", Minimum = 1)]
    [JsonRequired]
    public long Revision { get; set; }

    [Field("The key's remaining TTL in milliseconds. Absent if the key never expires.", Minimum = 1)]
    public long? ExpiresAfterMs { get; set; }
}

[Document("KeyInfo", "Where a key, in `key` or `key64`, is stored, and the size of its value.")]
internal sealed class KeyInfoDocument
{
    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The key's shard.")]
    [JsonRequired]
    public int Shard { get; set; }

    [Field("The group that has the shard.")]
    [JsonRequired]
    public int Group { get; set; }

    [Field("The nodes that have the group's replicas.")]
    [JsonRequired]
    public string[] Nodes { get; set; } = [];

    [Field("The length of the value in bytes. Absent if the key is absent.", Minimum = 0)]
    public long? Bytes { get; set; }

    [Field("The value's revision. Absent if the key is absent.", Minimum = 1)]
    public long? Revision { get; set; }

    [Field("The key's remaining TTL in milliseconds. Absent if the key never expires.", Minimum = 1)]
    public long? ExpiresAfterMs { get; set; }
}

[Document("HotKeys", "The keys with the most requests in the last 5 s, the busiest first.")]
internal sealed class HotKeysDocument
{
    [Field("The keys.")]
    [JsonRequired]
    public HotKeyDocument[] Keys { get; set; } = [];

    [Field("The nodes that did not answer, and whose requests are therefore missing.")]
    [JsonRequired]
    public string[] MissingNodes { get; set; } = [];
}

[Document("HotKey", "A key, in `key` or `key64`, with its rates as estimated from a sample of the requests.")]
internal sealed class HotKeyDocument
{
    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The key's shard.")]
    [JsonRequired]
    public int Shard { get; set; }

    [Field("Requests per second, including writes.")]
    [JsonRequired]
    public double RequestsPerSecond { get; set; }

    [Field("Writes per second.")]
    [JsonRequired]
    public double WritesPerSecond { get; set; }
}

[Document("Settings", "The settings under `sharded-kv` that a node runs with.")]
internal sealed class SettingsDocument
{
    [Field("The node's name.")]
    [JsonRequired]
    public string Node { get; set; } = "";

    [Field("The settings, sorted by name.")]
    [JsonRequired]
    public SettingDocument[] Settings { get; set; } = [];
}

[Document("Setting", "One setting.")]
internal sealed class SettingDocument
{
    [Field("The setting's full path.")]
    [JsonRequired]
    public string Name { get; set; } = "";

    [Field("The value in force, as text. Passwords and connection strings read `(hidden)`.")]
    [JsonRequired]
    public string Value { get; set; } = "";

    [Field("True if this is the default value.")]
    [JsonRequired]
    public bool IsDefault { get; set; }

    [Field("The node's own value, if it has no effect because the cluster was created with another.")]
    public string? IgnoredValue { get; set; }
}
