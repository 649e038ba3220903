using System.Reflection.Metadata;
using ShardedKv.Core.Values;

[assembly: MetadataUpdateHandler(typeof(HotReload))]

namespace ShardedKv.Core.Values;

/// <summary>Under <c>dotnet watch</c>, a type can get members while the program runs.</summary>
internal static class HotReload
{
    /// <summary>The runtime calls it after such a change.</summary>
    public static void ClearCache(Type[]? _)
    {
        TypeState.Forget();
        ValueComparison.Forget();
    }
}
