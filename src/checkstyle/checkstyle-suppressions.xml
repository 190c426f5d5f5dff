<?xml version="1.0"?>
<!DOCTYPE suppressions PUBLIC "-//Checkstyle//DTD SuppressionFilter Configuration 1.2//EN" "https://checkstyle.org/dtds/suppressions_1_2.dtd">
<suppressions>
	<!-- Generated code is not ours -->
	<suppress files="[\\/]target[\\/]" checks=".*" />
	<!-- Not published, so no @since -->
	<suppress files="[\\/](src[\\/]test|sample-app|benchmarks)[\\/]" checks="SpringJavadoc" />
	<!-- Public for the engine's other packages only, so no @since -->
	<suppress files="queuestarter[\\/](?!autoconfigure)\w+[\\/]" checks="SpringJavadoc" message="@since" />
	<!-- There, a sentence may stand without @param and @return -->
	<suppress files="queuestarter[\\/]internal[\\/]" checks="JavadocMethod" message="Expected @param|@return tag should be present" />
	<suppress files="[\\/](src[\\/]test|sample-app|benchmarks)[\\/]" checks="JavadocMethod" />
	<!-- Classes with static members only that a framework creates -->
	<suppress files="(Application|ArchitectureTests)\.java$" checks="SpringHideUtilityClassConstructor" />
	<!-- Their packages are described in the other source folders -->
	<suppress files="[\\/]src[\\/]test[\\/]clients[\\/]" checks="JavadocPackage" />
	<!-- Spring Boot 3 knows an optional parameter only by Spring's own annotation -->
	<suppress files="Queue(s|Dlq|Jobs|Search)Endpoint\.java$" checks="SpringNullability" />
	<!-- What this rule reports for a file depends on the other files of the run -->
	<suppress files="." checks="SpringAnnotationAttributeConciseValue" />
</suppressions>
